package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.status.NodeView;

/** What a confirmed restore does next to the cluster, and what follows if a step fails. */
public final class RestoreSteps {
  private static final String RESUMED =
      "the cluster was resumed before it accepted the restored data";

  /** The agent and the simulator perform these. */
  public sealed interface Action {
    /** See {@link AcceptDataPolicy#switchover}. */
    record TakePrimary() implements Action {}

    /** Stores {@code next}, and then pauses the cluster. */
    record Pause(RestoreState next) implements Action {}

    /** See {@link AcceptDataPolicy#pauseObstacle}. */
    record AwaitPause() implements Action {}

    /** Stops the local server. {@link Step#REPLACING} follows. */
    record Stop() implements Action {}

    /** Moves the restored data into place, and proposes it. */
    record Accept() implements Action {}

    /** The restored data has had a leader. */
    record Finish() implements Action {}

    /** See {@link RestoreSteps#failed}. */
    record Fail(String reason) implements Action {}

    /** The restore can only be aborted. */
    record GiveUp(String reason) implements Action {}
  }

  private RestoreSteps() {}

  /** The restored data must be complete, and its private server stopped. */
  public static Action next(RestoreState state, NodeView view) {
    var record = view.record().orElseThrow();
    var ignoresUnreachable = state.consent().orElseThrow().ignoresUnreachable();
    return switch (state.step()) {
      case READY -> whenReady(state, view, ignoresUnreachable);
      case STOPPING -> {
        if (AcceptDataPolicy.pauseObstacle(view, ignoresUnreachable).isPresent()) {
          yield new Action.AwaitPause();
        }
        yield isStillPaused(state, record) ? new Action.Stop() : new Action.Fail(RESUMED);
      }
      case REPLACING -> {
        if (isProposed(state.plan(), view.self().node(), record)) {
          yield record.awaitsFirstLeader() ? new Action.Accept() : new Action.Finish();
        }
        yield isStillPaused(state, record) ? new Action.Accept() : new Action.GiveUp(RESUMED);
      }
      case COPYING, RECOVERING, DONE, FAILED ->
          throw new IllegalArgumentException("the restore is in the step " + state.step());
    };
  }

  private static Action whenReady(RestoreState state, NodeView view, boolean ignoresUnreachable) {
    var record = view.record().orElseThrow();
    var problems = AcceptDataPolicy.beforePause(view, ignoresUnreachable);
    if (!problems.isEmpty()) {
      return new Action.Fail(String.join("\n", problems));
    }
    // The archive can hold only one timeline with this number.
    if (record.timeline() >= state.plan().newTimeline()) {
      return new Action.GiveUp(
          "the cluster has meanwhile used timeline %d, which the restored data has too"
              .formatted(state.plan().newTimeline()));
    }
    return AcceptDataPolicy.switchover(view).isPresent()
        ? new Action.TakePrimary()
        : new Action.Pause(
            state.stopping(new RestoreState.Pause(record.timeline(), !record.isPaused())));
  }

  /**
   * Whether the record names the restored data. The data directory cannot tell, because it may have
   * been cloned since.
   */
  private static boolean isProposed(RestorePlan plan, NodeId self, ClusterRecord record) {
    return record
        .generation()
        .filter(it -> it.lastTimeline() >= plan.newTimeline() && it.holders().contains(self))
        .isPresent();
  }

  /**
   * Whether the cluster is still in the pause that the confirmation began. Otherwise it may have
   * taken commits that the operator has not agreed to lose.
   */
  private static boolean isStillPaused(RestoreState state, ClusterRecord record) {
    return record.isPaused() && record.timeline() == state.pause().orElseThrow().timeline();
  }

  /** The state after the current step has failed. */
  public static RestoreState failed(RestoreState state, String reason) {
    return switch (state.step()) {
      case COPYING, RECOVERING, DONE, FAILED -> state.halted(Step.FAILED, reason);
      // The private server is started again, and the restore is ready once more.
      case READY, STOPPING -> state.halted(Step.RECOVERING, reason);
      // The data directories may have been swapped, so the cluster stays paused.
      case REPLACING -> state.halted(Step.REPLACING, reason);
    };
  }

  /** Whether a failure of the current step ends the pause. The data directory is untouched then. */
  public static boolean resumesOnFailure(RestoreState state, ClusterRecord record) {
    return state.step() == Step.STOPPING
        && state.pause().orElseThrow().isOwn()
        && isStillPaused(state, record);
  }
}
