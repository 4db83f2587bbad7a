package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRows;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.HeldLease;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Converts the etcd keys to the cluster record that the rest of the agent uses, and builds the
 * status key.
 */
record EtcdRecord(EtcdMachine machine, EtcdMemory memory) {
  private static final StoreId STORE = new StoreId("store");

  static Ballot ballot(long created, NodeId leader) {
    return new Ballot(created, leader, STORE);
  }

  /** The record while this member is the leader. */
  ClusterRecord ledBy(NodeId self, EtcdRole.Tenure tenure) {
    var history = new ArrayList<>(history());
    tenure
        .begun()
        .filter(it -> history.stream().noneMatch(row -> row.timeline() == it.timeline()))
        .ifPresent(history::add);
    history.replaceAll(it -> it.timeline() == tenure.timeline() ? it.inTerm(tenure.created()) : it);
    return record(tenure.created(), Optional.of(self), tenure.timeline(), history);
  }

  /**
   * The record while another member is the leader. Patroni does not announce its timeline, so the
   * next one is assumed until it runs as primary.
   */
  ClusterRecord ledBy(NodeId leader) {
    var created = memory.lastLeader().map(LeaderKey::created).orElse(0L);
    var isOurs =
        Optional.ofNullable(memory.keys().members().get(leader))
            .filter(MemberKey::runsMatriarch)
            .isPresent();
    var announced =
        isOurs
            ? memory.keys().status().value().flatMap(StatusKey::timeline)
            : Optional.<Integer>empty();
    var timeline =
        announced
            .or(() ->
                Optional.ofNullable(memory.knownMembers().get(leader))
                    .filter(it -> it.role() == PgRole.PRIMARY)
                    .flatMap(MemberStatus::timeline))
            .orElse(memory.timeline() + 1);
    return record(created, Optional.of(leader), timeline, history());
  }

  /** The record while there is no leader. Empty if the cluster does not exist in etcd. */
  Optional<ClusterRecord> vacant() {
    var keys = memory.keys();
    return keys.initialize().value().isEmpty() && keys.config().value().isEmpty()
        ? Optional.empty()
        : Optional.of(
            record(
                memory.lastLeader().map(LeaderKey::created).orElse(0L),
                Optional.empty(),
                memory.timeline(),
                history()));
  }

  private ClusterRecord record(
      long term, Optional<NodeId> leader, int timeline, List<HistoryEntry> history) {
    var keys = memory.keys();
    var config = keys.config().value().orElse(machine.bootstrap().config());
    var elected =
        memory
            .lastLeader()
            .map(LeaderKey::name)
            .filter(it -> !it.equals(LeaderKey.LEFT))
            .map(NodeId::new);
    return new ClusterRecord(
        term,
        leader,
        leader.or(() -> elected),
        timeline,
        new VoterSet(new TreeMap<>()),
        Optional.empty(),
        SyncKeys.set(keys.sync()),
        history,
        machine.timing().ttl().toMillis(),
        keys.initialize().value().filter(it -> !it.isEmpty()),
        config);
  }

  private List<HistoryEntry> history() {
    return HistoryRows.entries(
        memory.keys().history().value().orElse(List.of()), memory.failoverTimings());
  }

  /** The last WAL position that a leader reported. */
  static Optional<Position> lost(EtcdMemory memory) {
    return memory.keys().status().value().map(it -> new Position(memory.timeline(), it.end()));
  }

  /** The status that the leader writes with each renewal. */
  static StatusKey report(EtcdTurn turn, EtcdRole.Tenure tenure, Optional<Lsn> upTo) {
    var before = turn.keys().flatMap(it -> it.status().value()).orElse(StatusKey.NOTHING);
    var written =
        turn.local.primaryOn().isPresent() ? turn.local.position() : Optional.<Position>empty();
    var end = upTo.or(() -> written.map(Position::lsn)).orElse(before.end());
    return new StatusKey(
        end,
        Map.of(),
        before.retained(),
        Optional.of(remainingLease(turn)),
        Optional.of(tenure.timeline()),
        EtcdPauseRules.next(turn, tenure),
        Optional.empty(),
        turn.ownStatus.flatMap(it -> it.tags().site()));
  }

  /**
   * How long the primary may run from now, rounded up to seconds. An earlier, longer lease may
   * still be running.
   */
  private static Duration remainingLease(EtcdTurn turn) {
    var asked = turn.lease.map(HeldLease::asked).orElse(turn.timing().ttl());
    var left =
        turn.role instanceof EtcdRole.Leading leading
            ? leading.until().minus(turn.now)
            : Duration.ZERO;
    var longest = left.compareTo(asked) > 0 ? left : asked;
    return Duration.ofSeconds(longest.plusNanos(999_999_999).toSeconds());
  }

  /**
   * The first status of a new leader. It keeps the old leader's WAL position, so that the lag limit
   * still holds if the promotion fails. A requested candidate, a synchronous one or a bootstrap
   * replaces that position with its own.
   */
  static StatusKey firstReport(EtcdTurn turn, EtcdRole.Tenure tenure) {
    var before = turn.keys().flatMap(it -> it.status().value()).orElse(StatusKey.NOTHING);
    var isRequested =
        turn.keys()
            .flatMap(it -> it.failover().value())
            .flatMap(FailoverKey::member)
            .equals(Optional.of(turn.self()));
    var own = turn.local.position().map(Position::lsn).orElse(Lsn.ZERO);
    var hasAllCommits =
        turn.local.position().isPresent()
            && turn.keys().flatMap(it -> SyncKeys.set(it.sync())).isPresent();
    return report(
        turn,
        tenure,
        Optional.of(isRequested || hasAllCommits || turn.local.hasNoData() ? own : before.end()));
  }

  /** The status of a leader that steps down. A lease of zero tells the others not to wait. */
  static StatusKey lastReport(EtcdTurn turn, Optional<Lsn> upTo, Optional<String> reason) {
    var before = turn.keys().flatMap(it -> it.status().value()).orElse(StatusKey.NOTHING);
    return new StatusKey(
        upTo.orElse(before.end()),
        before.slots(),
        before.retained(),
        Optional.of(Duration.ZERO),
        before.timeline(),
        Optional.empty(),
        reason,
        before.site());
  }
}
