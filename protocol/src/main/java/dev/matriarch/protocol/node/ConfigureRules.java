package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import java.util.Optional;

/**
 * When changed settings are written and reloaded. The old settings may be why PostgreSQL does not
 * answer, why a fence fails or why there is no leader, so the change waits for none of these.
 * Writing the settings changes neither the upstream nor a fence.
 */
final class ConfigureRules {
  private ConfigureRules() {}

  /** What replaces {@code decision}; empty: nothing is to be written now. */
  static Optional<Decision> instead(HaView view, Decision decision) {
    var isDue =
        view.task().equals(Optional.of(NodeTask.CONFIGURE))
            && view.busy().isEmpty()
            && !view.stopping()
            && !view.resting().contains(Operation.CONFIGURE);
    return isDue && canWait(view, decision) && isOurs(view) && isReloadable(view)
        ? Optional.of(new Decision.Configure("the configuration has changed"))
        : Optional.empty();
  }

  /** A fence that has cut off all WAL only lacks the position, and may fail until corrected. */
  private static boolean canWait(HaView view, Decision decision) {
    return decision instanceof Decision.Stay
        || (decision instanceof Decision.Fence && view.sealed() != HaView.Seal.OPEN);
  }

  /** The files of a server that is not adopted yet, or is another cluster's, are left alone. */
  private static boolean isOurs(HaView view) {
    return view.lease()
        .known()
        .filter(it -> it.systemIdentifier().isPresent() && !view.instance().isForeignTo(it))
        .isPresent();
  }

  /** A switchover, and a primary that is being elected again, are over in a moment. */
  private static boolean isReloadable(HaView view) {
    return switch (view.instance()) {
      case Instance.Primary _ ->
          view.handover().isEmpty()
              && (view.lease() instanceof LeaseView.Mine || view.pause().isPresent());
      case Instance.Standby _ -> view.early().isEmpty();
      case Instance.Starting _, Instance.Silent _ -> true;
      case Instance.Unseen _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Promoting _ ->
          false;
    };
  }

  /** If PostgreSQL does not answer because its disk hangs, the write hangs too. */
  static Optional<Decision> whileConfiguring(HaView view) {
    return view.lease() instanceof LeaseView.Mine
            && view.pause().isEmpty()
            && view.instance() instanceof Instance.Silent(_, _, var since)
            && since.compareTo(view.patience().silentPrimary().multipliedBy(2)) >= 0
        ? Optional.of(
            new Decision.Resign("PostgreSQL does not respond, and its files cannot be written"))
        : Optional.empty();
  }
}
