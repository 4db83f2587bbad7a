package dev.matriarch.protocol.procedure;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.operator.OfferedData;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** What a procedure has its agent do. Each action names the {@link Steps} that follow a success. */
public sealed interface Action<S, W> {
  record Proceed<S, W>(S next) implements Action<S, W> {}

  /** Ask again shortly. If {@code isLimited}, an obstacle that lasts becomes a failure. */
  record Wait<S, W>(String obstacle, boolean isLimited) implements Action<S, W> {}

  record Perform<S, W>(W work) implements Action<S, W> {}

  record SwitchOver<S, W>(SwitchoverRequest request, S next) implements Action<S, W> {}

  record SetPause<S, W>(boolean isPaused, S next) implements Action<S, W> {}

  /** Commit on the local primary, and wait until that is archived, if it archives. */
  record CommitAndArchive<S, W>(S next) implements Action<S, W> {}

  /** Read the new data, and find its problems. */
  record Inspect<S, W>(Function<Offer, S> next) implements Action<S, W> {}

  /** Find out whether the old data and the new data are both complete, and in their places. */
  record CheckUnmoved<S, W>(S unmoved, S moved) implements Action<S, W> {}

  /** Send a request to the node machine, and wait for its answer. */
  record AskNode<S, W>(NodeRequest request, S next) implements Action<S, W> {}

  /** Makes an input that is answered under {@code id}. */
  interface NodeRequest {
    NodeInput at(Duration now, long id);
  }

  /**
   * The new data.
   *
   * @param directory empty if it is in the data directory
   * @param newId a random generation ID
   */
  record Offer(OfferedData data, Optional<String> directory, long newId, List<String> problems) {}

  /** Waits until this member runs as the primary. */
  static <S, W> Action<S, W> awaitPrimary(NodeView view, S next) {
    return isPrimary(view)
        ? new Proceed<>(next)
        : new Wait<>(view.self().node() + " has not become the primary", true);
  }

  static boolean isPrimary(NodeView view) {
    return view.holdsLease() && view.self().role() == PgRole.PRIMARY && view.self().ready();
  }
}
