package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress.CatchUp;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tells a slow standby from a failed one. PostgreSQL connects to a new primary only after replaying
 * the WAL that it holds, and confirms commits only after receiving what it lacks.
 */
public final class CatchUpRules {
  /** Covers a few status reports, and the replay of one slow record. */
  private static final Duration STALLS_AFTER = Duration.ofSeconds(3);

  private CatchUpRules() {}

  /** Notes the progress of each standby that is not healthy, and returns those that make any. */
  static Set<NodeId> advance(NodeTurn turn, List<SyncView.Standby> standbys) {
    var node = turn.node();
    var all = new HashMap<NodeId, CatchUp>();
    for (var member : node.members().all().values()) {
      var id = member.node();
      if (!id.equals(node.self())
          && standbys.stream().noneMatch(it -> it.node().equals(id) && it.isHealthy())
          && isEligible(node, member)
          && !node.isLost(id, turn.now)) {
        progress(node, member, turn.now).ifPresent(it -> all.put(id, it));
      }
    }
    turn.sync = turn.sync.catchingUp(Map.copyOf(all));
    all.values().removeIf(it -> turn.hasCome(it.stallsAt()));
    return all.keySet();
  }

  /**
   * Whether a new leader's set can be itself alone although it may have a standby. That is so with
   * etcd in priority mode, where a listed standby must have every commit if Patroni may read the
   * set.
   */
  static boolean expectsStandby(NodeState node) {
    var policy = node.dynamic().synchronous();
    return policy.mode() == SyncMode.PRIORITY
        && policy.catchUpTimeout().isPositive()
        && node.record().filter(it -> it.usesEtcd() && it.sync().isPresent()).isPresent()
        && node.members().all().values().stream()
            .anyMatch(it -> !it.node().equals(node.self()) && isEligible(node, it));
  }

  /** Whether such a leader's commits still wait for that standby, as they would for a member. */
  static boolean awaitsFirstStandby(NodeState node, SyncView view) {
    var isComing =
        !view.catchingUp().isEmpty()
            || view.standbys().stream()
                .anyMatch(it -> it.isHealthy() && it.tags().syncPriority() > 0);
    var limit = isComing ? node.dynamic().synchronous().catchUpTimeout() : SyncPolicy.ALONE_AFTER;
    return view.postgres().requested() instanceof SyncSetting.Held
        && expectsStandby(node)
        && node.postgres()
            .primarySince()
            .filter(it -> view.now().minus(it).compareTo(limit) < 0)
            .isPresent();
  }

  private static boolean isEligible(NodeState node, MemberStatus member) {
    return member.rebuilding().isEmpty() && mayConfirm(node, member);
  }

  /** Whether the member could be a synchronous standby once it streams. */
  public static boolean mayConfirm(NodeState node, MemberStatus member) {
    return node.record().filter(it -> isOutsider(member, it)).isEmpty()
        && StandbyRules.tags(node, member.node()).syncPriority() > 0;
  }

  /** Such a member never follows, although its server may be starting indefinitely. */
  private static boolean isOutsider(MemberStatus member, ClusterRecord record) {
    return record.memberList().hasRemoved(member.node())
        || (member.systemIdentifier().isPresent()
            && !member.systemIdentifier().equals(record.systemIdentifier()));
  }

  private static Optional<CatchUp> progress(NodeState node, MemberStatus member, Duration now) {
    var before = Optional.ofNullable(node.sync().catchUps().get(member.node()));
    var misused = ForeignStandbyRules.misused(node, now);
    var receives =
        node.readings().sync().standbys().stream()
            .filter(it -> !misused.contains(it.incarnation()))
            .anyMatch(it -> it.node().equals(member.node()) && it.suspectedSince().isEmpty());
    // A starting server replays WAL too, but cannot report its position.
    var advances = receives || member.state() == PgState.STARTING || replays(node, member, before);
    return advances && node.election().present().nodes().contains(member.node())
        ? Optional.of(new CatchUp(member.replayed(), now.plus(stallsAfter(node))))
        : before;
  }

  /** The last status of a standby that failed while it was streaming shows no progress. */
  private static boolean replays(NodeState node, MemberStatus member, Optional<CatchUp> before) {
    return member.state() == PgState.RUNNING
        && member.role() == PgRole.REPLICA
        && !(member.streams() && member.runsOn(node.timeline()))
        && before
            .map(it -> member.replayed().isPresent() && !member.replayed().equals(it.replayed()))
            .orElse(true);
  }

  /** In etcd, a member may publish its position only once per {@code loop_wait}. */
  public static Duration stallsAfter(NodeState node) {
    return node.record().filter(ClusterRecord::hasHeartbeats).isPresent()
        ? STALLS_AFTER
        : STALLS_AFTER.plus(node.dynamic().loopWait());
  }
}
