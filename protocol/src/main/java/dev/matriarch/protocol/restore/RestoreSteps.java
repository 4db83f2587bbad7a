package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.procedure.Cutover;
import dev.matriarch.protocol.procedure.Steps;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import java.util.Optional;
import java.util.function.Function;

/**
 * The steps of a restore.
 *
 * @param state the part that is stored
 * @param cutover present in the phase of that name
 */
public record RestoreSteps(RestoreState state, Phase phase, Optional<Cutover> cutover)
    implements Steps<RestoreSteps, RestoreSteps.Work> {
  public enum Phase {
    PREPARING,
    CUTOVER,
    AWAITING_PRIMARY,
    BACKING_UP,
    VERIFYING
  }

  /** The work that only a restore has. */
  public sealed interface Work {
    record Copy(RestoreSteps next) implements Work {}

    /**
     * Replay the archive on the copy.
     *
     * @param next takes the time of the last commit
     * @param again takes the first record of a DROP that was replayed without its commit
     */
    record Recover(Function<Optional<String>, RestoreSteps> next, Function<Lsn, RestoreSteps> again)
        implements Work {}

    /** Stop the private server, and check all that can fail without an outage. */
    record Prepare(RestoreSteps next) implements Work {}

    record StartBackup(RestoreSteps next) implements Work {}
  }

  /** Continues from a stored state. */
  public static RestoreSteps of(RestoreState state) {
    if (!state.step().isOutage() || !state.isRunning()) {
      return new RestoreSteps(state, Phase.PREPARING, Optional.empty());
    }
    var stage = state.step() == Step.STOPPING ? Cutover.Stage.STOPPING : Cutover.Stage.INSPECTING;
    return in(state, Cutover.from(stage, ignoresUnreachable(state), state.pause()));
  }

  /** The replay has not reached the target, for which alone a confirmation in advance holds. */
  public RestoreSteps shortOfTarget() {
    return state.consent().isEmpty()
        ? this
        : of(
            state.halted(
                Step.READY,
                "the replay has not reached the target, so commits before it may be missing."
                    + state.lastCommit().map(" The last commit was at %s."::formatted).orElse("")));
  }

  private static boolean ignoresUnreachable(RestoreState state) {
    return state.consent().orElseThrow().ignoresUnreachable();
  }

  private static RestoreSteps in(RestoreState state, Cutover cutover) {
    return new RestoreSteps(state, Phase.CUTOVER, Optional.of(cutover));
  }

  @Override
  public Action<RestoreSteps, Work> next(NodeView view) {
    return switch (phase) {
      case PREPARING -> new Action.Perform<>(preparation());
      case CUTOVER -> cutOver(view);
      case AWAITING_PRIMARY -> Action.awaitPrimary(view, at(Phase.BACKING_UP));
      case BACKING_UP -> new Action.Perform<>(new Work.StartBackup(at(Phase.VERIFYING)));
      case VERIFYING -> new Action.CommitAndArchive<>(of(state.at(Step.DONE)));
    };
  }

  private Work preparation() {
    return switch (state.step()) {
      case COPYING -> new Work.Copy(of(state.at(Step.RECOVERING)));
      case RECOVERING ->
          new Work.Recover(
              it -> of(state.ready(it)),
              it -> of(RestoreState.begun(state.plan().stoppingBefore(it), state.consent())));
      case READY ->
          new Work.Prepare(
              with(
                  Cutover.from(
                      Cutover.Stage.TAKING_PRIMARY, ignoresUnreachable(state), Optional.empty())));
      case STOPPING, REPLACING, DONE, FAILED ->
          throw new IllegalStateException("the restore is not running");
    };
  }

  private Action<RestoreSteps, Work> cutOver(NodeView view) {
    var record = view.record().orElseThrow();
    var timeline = state.plan().newTimeline();
    // The archive can hold only one timeline with this number.
    if (state.step() == Step.READY && record.timeline() >= timeline) {
      var reason =
          "the cluster has meanwhile used timeline %d, which the restored data has too"
              .formatted(timeline);
      return new Action.Proceed<>(of(state.halted(Step.FAILED, reason)));
    }
    var isProposed =
        record
            .generation()
            .filter(
                it -> it.lastTimeline() >= timeline && it.holders().contains(view.self().node()))
            .isPresent();
    return cutover.orElseThrow().next(view, isProposed, this::with);
  }

  private RestoreSteps with(Cutover next) {
    return switch (next.stage()) {
      case TAKING_PRIMARY, AWAITING_PRIMARY, ARCHIVING, CHECKING, ASSESSING, RESUMING ->
          in(state, next);
      case PAUSING, STOPPING -> in(state.stopping(next.pause().orElseThrow()), next);
      case INSPECTING, SWAPPING, PROPOSING -> in(state.at(Step.REPLACING), next);
      case ACCEPTED -> at(Phase.AWAITING_PRIMARY);
      // The private server is started again, and the restore is ready once more.
      case UNCHANGED -> of(state.halted(Step.RECOVERING, next.failure()));
      case HALTED -> of(state.halted(Step.REPLACING, next.failure()));
      case OVERTAKEN -> of(state.halted(Step.FAILED, next.failure()));
    };
  }

  private RestoreSteps at(Phase next) {
    return new RestoreSteps(state, next, Optional.empty());
  }

  @Override
  public RestoreSteps failed(String reason, NodeView view) {
    return switch (phase) {
      case PREPARING ->
          of(state.halted(state.step() == Step.READY ? Step.RECOVERING : Step.FAILED, reason));
      case CUTOVER -> with(cutover.orElseThrow().failed(reason));
      case AWAITING_PRIMARY, BACKING_UP, VERIFYING -> of(state.halted(Step.DONE, reason));
    };
  }

  @Override
  public boolean isRunning() {
    return state.isRunning();
  }

  @Override
  public boolean isAbortable() {
    return !state.step().isOutage() && !(state.step() == Step.READY && isRunning());
  }

  @Override
  public Optional<Procedure> procedure() {
    return Optional.of(Procedure.RESTORE).filter(_ -> isRunning());
  }

  @Override
  public String activity() {
    return switch (phase) {
      case AWAITING_PRIMARY, BACKING_UP -> "waiting for the new primary";
      case VERIFYING -> "waiting for the new primary to commit and archive";
      case PREPARING, CUTOVER ->
          switch (state.step()) {
            case COPYING -> state.plan().copying();
            case RECOVERING -> "starting PostgreSQL on the restored data";
            case READY -> "preparing to replace the data";
            case STOPPING -> "stopping the primary";
            case REPLACING, DONE, FAILED -> "replacing the data directory";
          };
    };
  }
}
