package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Condition;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.StoreId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The leader's next step in leaving etcd.
 *
 * <p>The leader holds both the etcd lease and the built-in election's lease before it writes the
 * marker, and its guardian's deadline is within both. There is thus one leader throughout, whether
 * or not the write is applied. Until then the attempt can be canceled by deleting the invitation,
 * which makes a delayed write of the marker fail.
 *
 * <p>The same holds for the virtual IP addresses, which the voters protect for much less than
 * etcd's lease. Their keeper outlives the agent, so it gets the shorter deadline before the marker
 * is sent.
 */
final class LeavingLeaderRules {
  /** The time for all agents to restart their actor systems and connect to each other. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(45);

  private LeavingLeaderRules() {}

  sealed interface Move {
    record Wait(String because) implements Move {}

    record Cancel(String because) implements Move {}

    /** Only the node's confirmation of the addresses' shorter deadline is missing. */
    record Shorten() implements Move {}

    record Mark() implements Move {}
  }

  static Move next(
      LeavingState state, EtcdKeys keys, EtcdRole.Leading leading, LeavingNote note, Duration now) {
    var obstacle = InvitationRules.obstacle(keys);
    if (obstacle.isPresent()) {
      return new Move.Cancel(obstacle.get());
    }
    var awaited = awaited(state, keys, leading, note, now);
    if (awaited.isEmpty()
        && state.shortening().isPresent()
        && state.shortening().equals(state.local().guardedFor())) {
      return new Move.Mark();
    }
    return now.compareTo(state.since().plus(ATTEMPT_TIMEOUT)) < 0
        ? awaited.<Move>map(Move.Wait::new).orElseGet(Move.Shorten::new)
        : new Move.Cancel("timed out: " + awaited.orElse("the guardian has no deadline"));
  }

  private static Optional<String> awaited(
      LeavingState state, EtcdKeys keys, EtcdRole.Leading leading, LeavingNote note, Duration now) {
    if (!(state.electionView().map(ElectionView::lease).orElseGet(LeaseView.Loading::new)
        instanceof LeaseView.Mine members)) {
      return Optional.of("the members have not elected this leader yet");
    }
    var until = members.until();
    var record = members.record();
    var unreachable = new TreeSet<>(note.members().keySet());
    unreachable.removeAll(state.electionView().orElseThrow().reachableVoters());
    if (!unreachable.isEmpty()) {
      return Optional.of(
          unreachable.stream()
              .map(it -> "%s is unreachable at %s".formatted(it, address(note, it)))
              .collect(Collectors.joining(", ")));
    }
    if (record.outgoing().isPresent()
        || !record.voters().stores().keySet().equals(note.members().keySet())
        || record.voters().stores().containsValue(StoreId.UNKNOWN)) {
      return Optional.of("some members have no vote yet");
    }
    // The keys may be newer than the view derived from them, so compare with both.
    var isNewest = keys.config().value().equals(Optional.of(record.config()));
    if (!isNewest
        || state
            .etcdView()
            .flatMap(it -> it.lease().known())
            .filter(it -> isSame(it, record))
            .isEmpty()) {
      return Optional.of(
          "the members do not have the latest configuration and timeline history yet");
    }
    // Without the fork, the lag of a member on an older timeline could not be computed later.
    if (record.timeline() > 1 && !forks(record).containsKey(record.timeline())) {
      return Optional.of(
          "the history does not show yet where timeline %d begins".formatted(record.timeline()));
    }
    var stranger = InvitationRules.absentSyncMember(keys, note.members().keySet());
    if (stranger.isPresent()) {
      return Optional.of(
          "the synchronous standby %s was absent when the migration began"
              .formatted(stranger.get()));
    }
    // The set is carried over unchanged, so that the next leader has every acknowledged commit.
    if (!record.sync().equals(keys.sync().value().flatMap(SyncKey::set))) {
      return Optional.of(
          "the synchronous standbys in etcd differ from those in the cluster record");
    }
    // After a failover in priority mode the set is the leader alone, and commits still wait. The
    // built-in election would take that set for a cluster that has never had a standby.
    if (record.sync().filter(it -> it.copies() == 1).isPresent()
        && !state.local().replication().settings().contains(Optional.empty())) {
      return Optional.of("commits are waiting for a synchronous standby");
    }
    if (until.compareTo(state.guardianDeadline()) < 0) {
      return Optional.of("PostgreSQL is running under a longer lease, which must run down first");
    }
    if (state
        .electionView()
        .flatMap(ElectionView::addressUntil)
        .filter(it -> it.compareTo(now) > 0)
        .isEmpty()) {
      return Optional.of("the members have not confirmed this leader yet");
    }
    var half = Duration.ofMillis(record.ttlMs() / 2);
    return until.minus(now).compareTo(half) < 0 || leading.until().minus(now).compareTo(half) < 0
        ? Optional.of("a lease is about to expire")
        : Optional.empty();
  }

  private static String address(LeavingNote note, NodeId member) {
    return Optional.ofNullable(note.members().get(member)).map(Object::toString).orElse("?");
  }

  /** Whether the election's record agrees with etcd. */
  private static boolean isSame(ClusterRecord store, ClusterRecord members) {
    return store.timeline() == members.timeline()
        && store.systemIdentifier().equals(members.systemIdentifier())
        && store.config().equals(members.config())
        && forks(store).equals(forks(members));
  }

  private static Map<Integer, Lsn> forks(ClusterRecord record) {
    return record.history().stream()
        .collect(Collectors.toMap(HistoryEntry::timeline, HistoryEntry::fork, (_, it) -> it));
  }

  static EtcdWrite invite(NodeId self, EtcdRole.Tenure tenure, EtcdChange.Leave invitation) {
    return write(self, tenure, 0, invitation);
  }

  static EtcdWrite cancel(NodeId self, EtcdRole.Tenure tenure, long invitation) {
    return write(self, tenure, invitation, new EtcdChange.Delete(EtcdKey.MATRIARCH));
  }

  /**
   * The marker has no lease: a member that returns after any time must not find the leader key
   * vacant.
   */
  static EtcdWrite mark(NodeId self, EtcdRole.Tenure tenure, EtcdKeys keys) {
    var mark =
        write(self, tenure, keys.leaving().modified(), new EtcdChange.PutLeader(LeaderKey.LEFT, 0));
    var conditions = new ArrayList<>(mark.conditions());
    conditions.add(new Condition.Unmodified(EtcdKey.CONFIG, keys.config().modified()));
    conditions.add(new Condition.Unmodified(EtcdKey.FAILOVER, keys.failover().modified()));
    conditions.add(new Condition.Unmodified(EtcdKey.SYNC, keys.sync().modified()));
    // Rewrite the configuration, so that a delayed change of it is refused instead of lost.
    var changes = new ArrayList<>(mark.changes());
    keys.config().value().map(EtcdChange.Configure::new).ifPresent(changes::add);
    return new EtcdWrite(conditions, changes);
  }

  private static EtcdWrite write(
      NodeId self, EtcdRole.Tenure tenure, long invitation, EtcdChange change) {
    return new EtcdWrite(
        List.of(
            new Condition.LedBy(self.value()),
            new Condition.LedUnder(tenure.lease()),
            new Condition.LedSince(tenure.created()),
            new Condition.Unmodified(EtcdKey.MATRIARCH, invitation)),
        List.of(change));
  }
}
