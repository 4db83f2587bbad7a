package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import java.util.Optional;

/**
 * When changed settings are written and reloaded. The old settings may be the reason that
 * PostgreSQL does not respond, a fence fails or there is no leader, so none of these delays the
 * change. Writing the settings affects neither the upstream nor a fence.
 */
final class ConfigureRules {
  private ConfigureRules() {}

  /** The decision that replaces {@code decision}; empty if no settings are to be written now. */
  static Optional<Decision> instead(HaView view, Decision decision) {
    var isDue =
        view.task().equals(Optional.of(NodeTask.CONFIGURE))
            && view.busy().isEmpty()
            && !(view.goal() instanceof Goal.Down)
            && !view.backingOff().contains(Operation.CONFIGURE);
    return isDue && canWait(view, decision) && isOurs(view) && isReloadable(view)
        ? Optional.of(new Decision.Configure("the configuration has changed"))
        : Optional.empty();
  }

  /** Once WAL is cut off, a fence only measures the position, which may need the new settings. */
  private static boolean canWait(HaView view, Decision decision) {
    return decision instanceof Decision.Stay
        || (decision instanceof Decision.Fence && view.fenceState() != HaView.FenceState.OPEN);
  }

  /** The files of a server that is not adopted yet, or is another cluster's, are left alone. */
  private static boolean isOurs(HaView view) {
    return view.lease()
        .known()
        .filter(it -> it.systemIdentifier().isPresent() && !view.instance().isForeignTo(it))
        .isPresent();
  }

  /** A switchover and the reelection of a primary are brief, so the reload waits for them. */
  private static boolean isReloadable(HaView view) {
    return switch (view.instance()) {
      case Instance.Primary _ ->
          view.goal().handover().isEmpty()
              && (view.lease() instanceof LeaseView.Mine || view.pause().isPresent());
      case Instance.Standby _ -> view.goal().nextLeader().isEmpty();
      case Instance.Starting _, Instance.Unresponsive _ -> true;
      case Instance.Unobserved _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Promoting _ ->
          false;
    };
  }

  /** If PostgreSQL does not respond because its disk hangs, writing the settings hangs too. */
  static Optional<Decision> whileConfiguring(HaView view) {
    return view.lease() instanceof LeaseView.Mine
            && view.pause().isEmpty()
            && view.instance() instanceof Instance.Unresponsive(_, _, var since)
            && since.compareTo(view.timeLimits().silentPrimary().multipliedBy(2)) >= 0
        ? Optional.of(
            new Decision.Resign("PostgreSQL does not respond, and its files cannot be written"))
        : Optional.empty();
  }
}
