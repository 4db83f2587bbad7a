package dev.matriarch.protocol.procedure;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The part of a restore or a revert that makes data on this member the cluster's: the member takes
 * the primary, pauses the cluster, stops PostgreSQL, swaps the directories and proposes the data.
 *
 * @param pause present from {@code PAUSING} on
 * @param offer present from {@code SWAPPING} on
 * @param failure empty text unless a stage has failed
 */
public record Cutover(
    Stage stage,
    boolean ignoresUnreachable,
    Optional<Pause> pause,
    Optional<Action.Offer> offer,
    String failure) {
  private static final String RESUMED = "the cluster was resumed before it accepted the data";
  private static final String KEPT = "\nThe cluster keeps its data.";
  private static final String KEPT_PAUSED =
      "\nThe cluster keeps its data, but is paused. Run `matriarch resume`.";

  public enum Stage {
    TAKING_PRIMARY,
    AWAITING_PRIMARY,
    /** A new primary archives the last segments of the previous one only after a moment. */
    ARCHIVING,
    CHECKING,
    PAUSING,
    STOPPING,
    INSPECTING,
    SWAPPING,
    PROPOSING,
    /** After a failure: has a directory been moved? */
    ASSESSING,
    RESUMING,
    /** This stage and the following ones are the results. */
    ACCEPTED,
    /** It has failed, and the cluster has its old data. */
    UNCHANGED,
    /** It has failed, and the cluster stays paused until it is repeated. */
    HALTED,
    /** The cluster may have taken commits that the operator has not agreed to lose. */
    OVERTAKEN
  }

  /**
   * The pause in which the data is replaced.
   *
   * @param timeline of the cluster when it began
   * @param isOwn false if the operator had already paused the cluster
   */
  public record Pause(int timeline, boolean isOwn) {}

  /**
   * It begins with {@code TAKING_PRIMARY}, and resumes at {@code STOPPING} or {@code INSPECTING}.
   */
  public static Cutover from(Stage stage, boolean ignoresUnreachable, Optional<Pause> pause) {
    return new Cutover(stage, ignoresUnreachable, pause, Optional.empty(), "");
  }

  /**
   * The next action.
   *
   * @param isProposed whether the record names the new data. The data directory cannot tell,
   *     because it may have been cloned since
   * @param then gives the procedure's step for a stage
   */
  public <S, W> Action<S, W> next(NodeView view, boolean isProposed, Function<Cutover, S> then) {
    var record = view.record().orElseThrow();
    Function<Stage, S> at = then.compose(this::at);
    return switch (stage) {
      case TAKING_PRIMARY, CHECKING -> beforePause(view, then);
      case AWAITING_PRIMARY -> Action.awaitPrimary(view, at.apply(Stage.ARCHIVING));
      case ARCHIVING ->
          Action.isPrimary(view)
              ? new Action.CommitAndArchive<>(at.apply(Stage.CHECKING))
              : new Action.Proceed<>(at.apply(Stage.CHECKING));
      // A paused cluster without a leader would refuse the request.
      case PAUSING ->
          record.isPaused()
              ? new Action.Proceed<>(at.apply(Stage.STOPPING))
              : new Action.SetPause<>(true, at.apply(Stage.STOPPING));
      case STOPPING ->
          whenPaused(
              view,
              isStillPaused(record)
                  ? new Action.AskNode<>(NodeInput.ServerStopAsked::new, at.apply(Stage.INSPECTING))
                  : new Action.Proceed<>(then.apply(failed(RESUMED))));
      case INSPECTING, SWAPPING -> {
        if (isProposed && !record.awaitsFirstLeader()) {
          yield new Action.Proceed<>(at.apply(Stage.ACCEPTED));
        }
        if (!isProposed && !isStillPaused(record)) {
          yield new Action.Proceed<>(then.apply(at(Stage.OVERTAKEN, RESUMED)));
        }
        yield stage == Stage.INSPECTING
            ? new Action.Inspect<>(it -> then.apply(with(Stage.SWAPPING, it)))
            : swap(view, offer.orElseThrow(), then);
      }
      case PROPOSING -> {
        var change =
            offer
                .orElseThrow()
                .data()
                .replacement(offer.get().newId(), List.of(view.self().node()))
                .upTo(isProposed ? record.timeline() : pause.orElseThrow().timeline());
        yield new Action.AskNode<>(
            (now, id) -> new NodeInput.ProposalAsked(now, id, change), at.apply(Stage.ACCEPTED));
      }
      case ASSESSING -> new Action.CheckUnmoved<>(at.apply(Stage.RESUMING), at.apply(Stage.HALTED));
      case RESUMING ->
          pause.orElseThrow().isOwn() && isStillPaused(record)
              ? new Action.SetPause<>(false, then.apply(at(Stage.UNCHANGED, failure + KEPT)))
              : new Action.Proceed<>(
                  then.apply(
                      at(
                          Stage.UNCHANGED,
                          failure + (record.isPaused() ? "\nThe cluster stays paused." : KEPT))));
      case ACCEPTED, UNCHANGED, HALTED, OVERTAKEN ->
          throw new IllegalStateException("the cutover has ended");
    };
  }

  private <S, W> Action<S, W> beforePause(NodeView view, Function<Cutover, S> then) {
    var problems = AcceptDataPolicy.beforePause(view, ignoresUnreachable);
    if (!problems.isEmpty()) {
      return new Action.Proceed<>(then.apply(failed(String.join("\n", problems))));
    }
    var switchover = AcceptDataPolicy.switchover(view);
    if (switchover.isPresent()) {
      return new Action.SwitchOver<>(switchover.get(), then.apply(at(Stage.AWAITING_PRIMARY)));
    }
    var begun = view.record().map(it -> new Pause(it.timeline(), !it.isPaused()));
    return new Action.Proceed<>(
        then.apply(
            stage == Stage.CHECKING
                ? from(Stage.PAUSING, ignoresUnreachable, begun)
                : at(Stage.ARCHIVING)));
  }

  private <S, W> Action<S, W> swap(NodeView view, Action.Offer found, Function<Cutover, S> then) {
    var data = found.data();
    // The agent may already have started data that the record names.
    if (found.directory().isEmpty()
        && AcceptDataPolicy.isAccepted(view.self().node(), view.record().orElseThrow(), data)) {
      // A member that is still paused keeps a manually promoted server, and does not vote beside
      // it.
      var primaries = AcceptDataPolicy.otherPrimaries(view);
      if (!primaries.isEmpty() && view.record().orElseThrow().awaitsFirstLeader()) {
        return new Action.Wait<>(primaries.getFirst(), true);
      }
      var same = new Action.Offer(data, Optional.empty(), data.generation(), List.of());
      return new Action.Proceed<>(then.apply(with(Stage.PROPOSING, same)));
    }
    if (!found.problems().isEmpty()) {
      return new Action.Proceed<>(then.apply(failed(String.join("\n", found.problems()))));
    }
    return whenPaused(
        view,
        new Action.AskNode<>(
            (now, id) -> new NodeInput.SwapAsked(now, id, found.directory(), found.newId()),
            then.apply(at(Stage.PROPOSING))));
  }

  private <S, W> Action<S, W> whenPaused(NodeView view, Action<S, W> action) {
    return AcceptDataPolicy.pauseObstacle(view, ignoresUnreachable)
        .<Action<S, W>>map(it -> new Action.Wait<>(it, true))
        .orElse(action);
  }

  private boolean isStillPaused(ClusterRecord record) {
    return record.isPaused() && record.timeline() == pause.orElseThrow().timeline();
  }

  /** A failure that has changed nothing ends the cutover's own pause. */
  public Cutover failed(String reason) {
    return switch (stage) {
      case TAKING_PRIMARY, AWAITING_PRIMARY, CHECKING -> at(Stage.UNCHANGED, reason);
      // The operator may be replacing the data because the primary is broken.
      case ARCHIVING -> at(Stage.CHECKING);
      case PAUSING, STOPPING -> at(Stage.RESUMING, reason);
      case INSPECTING, SWAPPING -> at(Stage.ASSESSING, reason);
      case PROPOSING ->
          at(
              reason.equals(RecordChange.Replace.OVERTAKEN) ? Stage.OVERTAKEN : Stage.HALTED,
              "could not accept the data: " + reason);
      case ASSESSING -> at(Stage.HALTED);
      case RESUMING -> at(Stage.UNCHANGED, failure + KEPT_PAUSED);
      case ACCEPTED, UNCHANGED, HALTED, OVERTAKEN -> this;
    };
  }

  private Cutover at(Stage next) {
    return at(next, failure);
  }

  private Cutover at(Stage next, String reason) {
    return new Cutover(next, ignoresUnreachable, pause, offer, reason);
  }

  private Cutover with(Stage next, Action.Offer found) {
    return new Cutover(next, ignoresUnreachable, pause, Optional.of(found), failure);
  }
}
