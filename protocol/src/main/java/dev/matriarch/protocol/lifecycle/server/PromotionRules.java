package dev.matriarch.protocol.lifecycle.server;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A leader becomes the primary only with the WAL that it was elected with, or has had since.
 * Whatever shortens its WAL then causes another election instead of a loss. A check after the
 * promotion would be too late, because the shorter WAL then has the highest timeline.
 *
 * <p>For example, b is elected with WAL up to 7/500, and after a crash its standby shows 7/400. The
 * promotion is replaced by a fence, which repairs and measures the WAL. If that finds 7/500, b is
 * promoted. Otherwise b gives up the ID of its data and the lease.
 */
public final class PromotionRules {
  /** The cause of the next failover, and so a metric label value. */
  public static final String LOST_WAL = "the leader has lost WAL since its election";

  private PromotionRules() {}

  /** What the WAL must reach before this leader's PostgreSQL is promoted or started as primary. */
  public static Optional<Position> requiredWal(NodeState node) {
    return Stream.of(
            node.record().flatMap(PromotionRules::elected),
            node.eligibility().reachedFor(node.timeline()))
        .flatMap(Optional::stream)
        .max(Comparator.naturalOrder());
  }

  /**
   * The position with which the leader won a synchronous, built-in election; otherwise empty. An
   * asynchronous election, or one in etcd, may record a sample inside a WAL record, which replay
   * never reaches. A forced election has accepted a loss.
   */
  private static Optional<Position> elected(ClusterRecord record) {
    if (record.sync().isEmpty() || !record.fetchesWal()) {
      return Optional.empty();
    }
    return record.history().stream()
        .filter(it -> it.timeline() == record.timeline() && !it.acceptsLoss())
        .findFirst()
        .flatMap(it -> it.parent().map(parent -> new Position(parent, it.fork())));
  }

  /** Notes how far the leader's WAL is known to reach. A standby leader may be rewound. */
  public static void advance(NodeTurn turn) {
    var node = turn.node();
    if (node.record().flatMap(ClusterRecord::systemIdentifier).isEmpty()) {
      turn.eligibility = turn.eligibility.withoutTenure(); // a new cluster reuses the timelines
      return;
    }
    if (!node.holdsLease() || node.ownSource().isPresent()) {
      return;
    }
    turn.postgres
        .primary()
        .filter(it -> it.timeline() == node.timeline())
        .map(it -> new Position(it.timeline(), it.flushed()))
        .or(() -> node.data().measured())
        .filter(it -> it.timeline() <= node.timeline())
        .ifPresent(it -> turn.eligibility = turn.eligibility.reached(node.timeline(), it));
  }

  /** Replaces a promotion by a fence, which repairs and measures the WAL, or by stepping down. */
  public static Decision restrict(NodeTurn turn, HaView view, Decision decision) {
    if (!(decision instanceof Decision.Promote)
        || !(view.instance() instanceof Instance.Standby standby)) {
      return decision;
    }
    var node = turn.node();
    var isShort = requiredWal(node).filter(it -> standby.position().compareTo(it) < 0).isPresent();
    if (view.fenceState() == HaView.FenceState.MEASURED) {
      return isShort ? disqualify(turn) : decision;
    }
    // With etcd, only a measurement can say how far replay must get.
    var isInDoubt =
        node.isSynchronous()
            && (view.crashes() > 0 || node.record().filter(ClusterRecord::fetchesWal).isEmpty());
    if (!isShort && !isInDoubt) {
      return decision;
    }
    var because = "the WAL position is needed before the promotion";
    return view.backingOff().contains(Operation.FENCE)
        ? new Decision.Stay(because)
        : new Decision.Fence(because);
  }

  /**
   * Bars this member, which releases the lease, and gives its data a new ID, so that it no longer
   * counts as a copy of commits.
   */
  private static Decision disqualify(NodeTurn turn) {
    turn.eligibility = turn.eligibility.refused(LOST_WAL, turn.endOfBackOff());
    return new Decision.AssignDataId(idAfterLoss(turn.node()), LOST_WAL);
  }

  /** The ID for data that has lost WAL. */
  public static long idAfterLoss(NodeState node) {
    return node.record().filter(ClusterRecord::hasVoters).isPresent() ? 0 : Incarnation.COPY;
  }
}
