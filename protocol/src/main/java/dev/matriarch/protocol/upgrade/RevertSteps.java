package dev.matriarch.protocol.upgrade;

import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.procedure.Cutover;
import dev.matriarch.protocol.procedure.Steps;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.protocol.upgrade.UpgradeState.Step;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The steps that make the old data, which this member has kept, the cluster's data again.
 *
 * @param state the part that is stored
 * @param cutover present in the phase of that name
 */
public record RevertSteps(UpgradeState state, Phase phase, Optional<Cutover> cutover)
    implements Steps<RevertSteps, RevertSteps.Work> {
  public enum Phase {
    RESTARTED,
    PREPARING,
    CUTOVER,
    AWAITING_PRIMARY,
    BACKING_UP,
    VERIFYING
  }

  /** The work that only a revert has. */
  public sealed interface Work {
    /** Give the old data the configured passwords, which also shows that it can be started. */
    record Prepare(RevertSteps next) implements Work {}

    /** See {@link UpgradeWork.StartBackup}. */
    record StartBackup(Function<List<String>, RevertSteps> next) implements Work {}
  }

  /** Begins at an operator's request, or continues the revert of an earlier agent. */
  public static RevertSteps of(UpgradePlan plan, boolean isRequested) {
    return at(
        UpgradeState.of(plan, Step.REVERTING), isRequested ? Phase.PREPARING : Phase.RESTARTED);
  }

  /** Why the request is refused. */
  public static List<String> problems(UpgradePlan plan, NodeView view) {
    return plan.isAccepted(view)
        ? AcceptDataPolicy.beforePause(view, true)
        : List.of(
            "the cluster does not run on the data of this upgrade. Use `matriarch accept-data`.");
  }

  @Override
  public Action<RevertSteps, Work> next(NodeView view) {
    return switch (phase) {
      case RESTARTED -> new Action.Proceed<>(afterRestart(view));
      case PREPARING ->
          new Action.Perform<>(
              new Work.Prepare(
                  with(Cutover.from(Cutover.Stage.TAKING_PRIMARY, true, Optional.empty()))));
      case CUTOVER ->
          state.plan().isAccepted(view) || isProposed(view)
              ? cutover.orElseThrow().next(view, isProposed(view), this::with)
              : new Action.Proceed<>(
                  stopped(Step.DONE, "the cluster has accepted other data meanwhile"));
      case AWAITING_PRIMARY -> Action.awaitPrimary(view, at(state, Phase.BACKING_UP));
      case BACKING_UP ->
          new Action.Perform<>(
              new Work.StartBackup(it -> at(state.withNotes(it), Phase.VERIFYING)));
      case VERIFYING -> new Action.CommitAndArchive<>(at(state.ended(Step.REVERTED), phase));
    };
  }

  /** Outside a pause the confirmation lapses: the cluster may have taken writes for hours. */
  private RevertSteps afterRestart(NodeView view) {
    var record = view.record().orElseThrow();
    if (!record.isPaused() && !isProposed(view)) {
      return stopped(Step.DONE, "the agent was restarted before the revert had begun");
    }
    // It is not stored whose pause this is, so a failure leaves it alone.
    var pause = Optional.of(new Cutover.Pause(record.timeline(), false));
    return with(
        Cutover.from(
            isProposed(view) ? Cutover.Stage.INSPECTING : Cutover.Stage.STOPPING, true, pause));
  }

  private boolean isProposed(NodeView view) {
    return view.record()
        .flatMap(ClusterRecord::generation)
        .filter(
            it -> it.major() == state.plan().from() && it.holders().contains(view.self().node()))
        .isPresent();
  }

  private RevertSteps with(Cutover next) {
    return switch (next.stage()) {
      case TAKING_PRIMARY,
          AWAITING_PRIMARY,
          ARCHIVING,
          CHECKING,
          PAUSING,
          STOPPING,
          INSPECTING,
          SWAPPING,
          PROPOSING,
          ASSESSING,
          RESUMING ->
          new RevertSteps(state, Phase.CUTOVER, Optional.of(next));
      case ACCEPTED -> at(state, Phase.AWAITING_PRIMARY);
      case UNCHANGED, OVERTAKEN -> stopped(Step.DONE, next.failure());
      case HALTED ->
          stopped(Step.DONE, next.failure() + "\nThe cluster is paused. Do not resume it.");
    };
  }

  @Override
  public RevertSteps failed(String reason, NodeView view) {
    return switch (phase) {
      case RESTARTED, PREPARING -> stopped(Step.DONE, reason);
      case CUTOVER -> with(cutover.orElseThrow().failed(reason));
      case AWAITING_PRIMARY, BACKING_UP -> stopped(Step.REVERTED, reason);
      case VERIFYING -> stopped(Step.REVERTED, UpgradePolicy.unverified(reason));
    };
  }

  private RevertSteps stopped(Step step, String problem) {
    return at(state.withProblem(problem).ended(step), Phase.PREPARING);
  }

  private static RevertSteps at(UpgradeState state, Phase phase) {
    return new RevertSteps(state, phase, Optional.empty());
  }

  @Override
  public boolean isRunning() {
    return state.step().isRunning();
  }

  @Override
  public boolean isAbortable() {
    return false;
  }

  @Override
  public Optional<Procedure> procedure() {
    return isRunning() ? Optional.of(Procedure.REVERT) : Optional.empty();
  }

  @Override
  public String activity() {
    return switch (phase) {
      case RESTARTED, PREPARING -> "preparing the old data";
      case CUTOVER ->
          cutover.orElseThrow().stage().compareTo(Cutover.Stage.STOPPING) <= 0
              ? "stopping the primary"
              : "returning to the old data";
      case AWAITING_PRIMARY, BACKING_UP -> "waiting for the new primary";
      case VERIFYING -> "waiting for the new primary to commit and archive";
    };
  }
}
