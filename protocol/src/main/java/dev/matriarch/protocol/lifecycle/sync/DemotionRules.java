package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Ends the synchronous set of a cluster that is being demoted. A standby cluster elects
 * asynchronously, so the set stays until the leader's last WAL is on as many members as a commit.
 */
public final class DemotionRules {
  private static final Duration ASK_AGAIN = Duration.ofMillis(500);

  private DemotionRules() {}

  /**
   * How many standbys of the set are missing: before the primary stops, those that stream from it;
   * afterwards, those that have all of its WAL.
   */
  public static int missingCopies(NodeState node, Instance instance) {
    var set = node.syncSet();
    if (set.isEmpty() || node.dynamic().synchronous().mode() == SyncMode.OFF) {
      return 0;
    }
    var end = node.data().measured();
    Predicate<MemberStatus> counts =
        instance instanceof Instance.Primary
            ? MemberStatus::streams
            : it ->
                it.newest()
                    .flatMap(own -> end.filter(at -> own.compareTo(at.lsn()) >= 0))
                    .isPresent();
    var standbys =
        node.members().all().values().stream()
            .filter(it -> !it.node().equals(node.self()) && it.isIn(set.get()))
            .filter(it -> it.timeline().equals(Optional.of(node.timeline())))
            .filter(counts)
            .count();
    return (int) Math.max(0, set.get().copies() - 1 - standbys);
  }

  /** Whether the cluster is being demoted, and the set has all WAL of its last primary. */
  public static boolean isComplete(NodeState node, Instance instance) {
    return node.dynamic().standbyCluster().isPresent()
        && instance instanceof Instance.Standby
        && node.data().measured().filter(it -> it.timeline() == node.timeline()).isPresent()
        && missingCopies(node, instance) == 0;
  }

  public static void advance(NodeTurn turn) {
    var node = turn.node();
    if (node.holdsLease()
        && node.isSynchronous()
        && node.work().isIdle()
        && turn.hasCome(turn.requests.identifyAfter())
        && isComplete(node, turn.instance())) {
      turn.requests = turn.requests.identified(turn.after(ASK_AGAIN));
      GatedEffects.change(turn, new RecordChange.SetSyncSet(Optional.empty()))
          .ifPresent(turn::emit);
    }
  }
}
