package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.procedure.Cutover;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * How far a restore is. The agent stores it before each step, and every step can be repeated.
 *
 * @param consent absent until the operator confirms
 * @param pause present from {@link Step#STOPPING} on
 * @param lastCommit the time of the last transaction that the recovery has replayed, if any
 * @param error why the last step stopped
 */
@RecordBuilder
public record RestoreState(
    RestorePlan plan,
    Step step,
    Optional<Consent> consent,
    Optional<Cutover.Pause> pause,
    Optional<String> lastCommit,
    Optional<String> error)
    implements RestoreStateBuilder.With {

  public enum Step {
    /** pgBackRest copies the backup beside the data directory. */
    COPYING,
    /** A private server replays the archive. */
    RECOVERING,
    /** That server has reached the target, and can be queried. */
    READY,
    /** The cluster is paused, and its primary stopped. */
    STOPPING,
    /** The restored data is moved into place, and accepted by the cluster. */
    REPLACING,
    DONE,
    /** The restore can only be aborted. */
    FAILED;

    /** Whether the cluster's primary may have been stopped for the restore. */
    public boolean isOutage() {
      return this == STOPPING || this == REPLACING;
    }
  }

  /** The operator's confirmation. */
  public record Consent(boolean ignoresUnreachable) {}

  public static RestoreState begun(RestorePlan plan, Optional<Consent> consent) {
    return new RestoreState(
        plan, Step.COPYING, consent, Optional.empty(), Optional.empty(), Optional.empty());
  }

  public RestoreState at(Step next) {
    return with().step(next).error(Optional.empty()).build();
  }

  public RestoreState ready(Optional<String> commit) {
    return with().step(Step.READY).lastCommit(commit.or(() -> lastCommit)).build();
  }

  public RestoreState confirmed(Consent given) {
    return with().consent(Optional.of(given)).error(Optional.empty()).build();
  }

  public RestoreState stopping(Cutover.Pause begun) {
    return with().step(Step.STOPPING).pause(Optional.of(begun)).build();
  }

  /** Nothing more happens until the operator confirms or aborts. */
  public RestoreState halted(Step next, String reason) {
    return with().step(next).consent(Optional.empty()).error(Optional.of(reason)).build();
  }

  /**
   * For an agent that starts. Before the outage a confirmation lapses: the cluster may have taken
   * writes for hours since.
   */
  public RestoreState afterRestart() {
    return switch (step) {
      case COPYING -> begun(plan, Optional.empty());
      case RECOVERING, READY -> begun(plan, Optional.empty()).ready(lastCommit).at(Step.RECOVERING);
      case STOPPING, REPLACING, DONE, FAILED -> this;
    };
  }

  /** Whether the agent has work to do. */
  public boolean isRunning() {
    return switch (step) {
      case COPYING, RECOVERING -> true;
      case READY, STOPPING, REPLACING -> consent.isPresent();
      case DONE, FAILED -> false;
    };
  }
}
