package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverClock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Feeds inputs to the election machine of member a, in the cluster a, b, c. */
public final class Bench {
  public static final NodeId A = new NodeId("a");
  public static final NodeId B = new NodeId("b");
  public static final NodeId C = new NodeId("c");
  static final long TTL_MS = 10_000;
  static final String SYSTEM = "7001";

  final ElectionMachine machine;
  ElectionState state;
  ElectionStep last;
  Duration now = Duration.ofHours(1);
  FailoverClock clock = FailoverClock.started(now);

  /** The last failover that this node won. */
  Optional<Failover> won = Optional.empty();

  Bench(VoterState stored) {
    this(stored, ElectionTiming.FAST);
  }

  Bench(VoterState stored, ElectionTiming timing) {
    machine =
        new ElectionMachine(
            A, new TreeSet<>(List.of(A, B, C)), timing, new BootstrapConfig(TTL_MS, Map.of()));
    state = machine.booted(stored, now);
    last = new ElectionStep(state, Optional.empty(), List.of());
  }

  /** A follower of {@code leader} whose quiet period after startup is over. */
  static Bench following(NodeId leader) {
    var bench = new Bench(stored(value(ballot(5, leader), 1, record(5, leader, 3))));
    bench.now = bench.now.plusSeconds(60);
    bench.reports(standby(100));
    return bench;
  }

  /** The leader of term 6 on timeline 4, elected by itself and b. */
  static Bench leading() {
    var bench = following(A);
    bench.reports(standby(100));
    bench.stands();
    bench.hears(promise(B, bench.ballot(), Optional.empty()));
    bench.hears(new ElectionMessage.Accepted(B, store(B), new Version(bench.ballot(), 1)));
    bench.reports(primary(4));
    return bench;
  }

  Bench hears(ElectionMessage message) {
    return takes(new ElectionInput.Received(now, message, Duration.ZERO));
  }

  Bench reports(LocalPostgres local) {
    return takes(new ElectionInput.LocalChanged(now, local));
  }

  Bench ticksAfter(long ms) {
    now = now.plusMillis(ms);
    return takes(new ElectionInput.Tick(now, Duration.ZERO));
  }

  Bench takes(ElectionInput input) {
    var before = state;
    last = machine.step(state, input);
    state = last.state();
    clock = clock.seen(machine, before, input, state);
    won = clock.won().or(() -> won);
    return this;
  }

  /** Advances time and answers each pre-vote with "leader lost", until the node sends Prepare. */
  Bench stands() {
    for (var i = 0; i < 100 && !(state.role() instanceof ElectionRole.Preparing); i++) {
      ticksAfter(100);
      if (state.role() instanceof ElectionRole.Idle
          && !sent(C, ElectionMessage.PreVote.class).isEmpty()) {
        hears(opinion(C, ElectionMessage.PreVote.INQUIRY, false, nothing(C)));
      }
      if (state.role() instanceof ElectionRole.PreVoting it) {
        hears(opinion(B, it.round(), true, nothing(B)));
        if (state.role() instanceof ElectionRole.PreVoting) {
          hears(opinion(C, it.round(), true, nothing(C)));
        }
      }
    }
    return this;
  }

  <T extends ElectionMessage> List<T> sent(NodeId to, Class<T> kind) {
    return last.effects().stream()
        .filter(ElectionEffect.Send.class::isInstance)
        .map(ElectionEffect.Send.class::cast)
        .filter(it -> it.to().equals(to))
        .map(ElectionEffect.Send::message)
        .filter(kind::isInstance)
        .map(kind::cast)
        .toList();
  }

  List<ElectionEffect.Decided> decided() {
    return last.effects().stream()
        .filter(ElectionEffect.Decided.class::isInstance)
        .map(ElectionEffect.Decided.class::cast)
        .toList();
  }

  /** The ballot of this node's candidacy or leadership. */
  Ballot ballot() {
    return switch (state.role()) {
      case ElectionRole.Preparing it -> it.ballot();
      case ElectionRole.Accepting it -> it.proposal().value().version().ballot();
      case ElectionRole.Leading it -> it.lease().ballot();
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          throw new IllegalStateException("neither candidate nor leader: " + state.role());
    };
  }

  ElectionRole.Leading leader() {
    return (ElectionRole.Leading) state.role();
  }

  LeaseView view() {
    return machine.leaseView(state, now);
  }

  public static StoreId store(NodeId node) {
    return new StoreId("store-" + node);
  }

  static Ballot ballot(long term, NodeId candidate) {
    return new Ballot(term, candidate, store(candidate));
  }

  static VersionedRecord value(Ballot ballot, long counter, ClusterRecord record) {
    return new VersionedRecord(new Version(ballot, counter), record);
  }

  /** An agent whose file has a, b and c at their names. */
  public static KnownMembers known(NodeId self) {
    var file = new TreeMap<NodeId, Endpoint>();
    List.of(A, B, C).forEach(it -> file.put(it, new Endpoint(it.value(), 7400)));
    return KnownMembers.atStart(self, file, MemberList.NONE);
  }

  public static VoterSet voters() {
    return VoterSet.withUnknownStores(List.of())
        .with(new Voter(A, store(A)))
        .with(new Voter(B, store(B)))
        .with(new Voter(C, store(C)));
  }

  public static ClusterRecord record(long term, NodeId leader, int timeline) {
    return new ClusterRecord(
        term,
        Optional.of(leader),
        Optional.of(leader),
        timeline,
        voters(),
        Optional.empty(),
        Optional.empty(),
        List.of(
            new HistoryEntry(1, 1, Lsn.ZERO, leader, Optional.empty(), "a new cluster"),
            new HistoryEntry(4, 3, new Lsn(50), leader, Optional.empty(), "the leader is lost")),
        TTL_MS,
        Optional.of(SYSTEM),
        Map.of());
  }

  /** A synchronous set of these nodes' first incarnations, with {@code copies} of each commit. */
  static SyncSet set(int copies, NodeId... nodes) {
    return new SyncSet(
        Arrays.stream(nodes).map(it -> new Incarnation(it, 1)).collect(Collectors.toSet()), copies);
  }

  /** A follower of b in term 5 and synchronous mode, which has had no heartbeat for a minute. */
  static Bench synchronous(SyncSet set) {
    var record = record(5, B, 3).withSync(Optional.of(set));
    var bench = new Bench(stored(value(ballot(5, B), 1, record)));
    bench.now = bench.now.plusSeconds(60);
    return bench.reports(held(100, Optional.empty()));
  }

  /** A standby of timeline 3 with data of the first incarnation. */
  static LocalPostgres held(long lsn, Optional<Ballot> fencedFor) {
    return with(
        standby(lsn),
        new LocalPostgres.Replication(
            Optional.of(1L), fencedFor, Optional.empty(), false, Set.of(), Optional.empty()));
  }

  static LocalPostgres with(LocalPostgres it, LocalPostgres.Replication replication) {
    return new LocalPostgres(
        it.promotable(),
        it.hasData(),
        it.primaryOn(),
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        replication);
  }

  ElectionOrders orders() {
    return machine.orders(state, now);
  }

  static VoterState stored(VersionedRecord value) {
    return VoterState.fresh(A, store(A), 1).accepting(value);
  }

  static LocalPostgres standby(long lsn) {
    return local(Optional.empty(), Optional.of(new Position(3, new Lsn(lsn))));
  }

  static LocalPostgres primary(int timeline) {
    return local(Optional.of(timeline), Optional.of(new Position(timeline, new Lsn(200))));
  }

  static LocalPostgres local(Optional<Integer> primaryOn, Optional<Position> position) {
    return new LocalPostgres(
        true,
        Optional.of(true),
        primaryOn,
        position,
        Optional.of(SYSTEM),
        1,
        1000,
        LocalPostgres.Replication.NONE);
  }

  static Candidacy nothing(NodeId node) {
    return new Candidacy(node, false, Optional.of(false), false, Optional.empty(), 1, false);
  }

  static ElectionMessage.Opinion opinion(
      NodeId from, long round, boolean lost, Candidacy candidacy) {
    return new ElectionMessage.Opinion(from, round, lost, 5, candidacy);
  }

  static ElectionMessage.Promise promise(
      NodeId from, Ballot ballot, Optional<VersionedRecord> accepted) {
    return new ElectionMessage.Promise(
        from,
        store(from),
        ballot,
        new Incarnation(from, 1),
        accepted,
        Optional.empty(),
        true,
        true);
  }

  static ElectionMessage.Beat beat(Ballot ballot, long number) {
    return new ElectionMessage.Beat(
        ballot.candidate(), new Version(ballot, 1), number, TTL_MS, Optional.empty(), true);
  }

  static ElectionMessage.Granted granted(NodeId from, StoreId store, Version version, long number) {
    return new ElectionMessage.Granted(from, store, version.ballot(), number, version, true);
  }
}
