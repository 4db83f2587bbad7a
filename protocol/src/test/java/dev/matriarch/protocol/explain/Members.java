package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The cluster {@code a b c} in term 7 on timeline 3, seen by {@code a} at {@link #NOW}; a's lease
 * ends two seconds later. The primary is at 1000.
 */
public final class Members {
  private DynamicSettings settings() {
    return DynamicSettings.builder().pause(paused).build();
  }

  public static final NodeId A = new NodeId("a");
  public static final NodeId B = new NodeId("b");
  public static final NodeId C = new NodeId("c");
  static final Duration NOW = Duration.ofSeconds(100);
  static final String SYSTEM = "7001";
  static final long END = 1000;

  final Map<NodeId, MemberStatus> heard = new TreeMap<>();
  final SortedMap<NodeId, Silence> quiet = new TreeMap<>();
  Optional<NodeId> leader = Optional.of(A);
  Optional<Position> lost = Optional.empty();
  Optional<SyncSet> set = Optional.empty();
  List<HistoryEntry> history = List.of();
  VoterSet voters = voters(A, B, C);
  Optional<VoterSet> outgoing = Optional.empty();
  boolean founded = true;
  One self = new One(A).primary();
  Duration leaseUntil = NOW.plusSeconds(2);
  boolean paused;
  long end = END;
  List<NodeId> all = List.of(A, B, C);
  InstanceDetail detail = InstanceDetail.NONE;
  Optional<EtcdReport> store = Optional.empty();

  /** Member a is the leader; b and c stream without lag. */
  public static Members healthy() {
    var members = new Members();
    members.hears(new One(A).primary());
    members.hears(new One(B));
    members.hears(new One(C));
    return members;
  }

  /** Only the standbys are left. */
  public static Members withoutPrimary() {
    var members = healthy();
    members.leader = Optional.empty();
    members.self = new One(A).stopped();
    members.hears(members.self);
    return members;
  }

  static VoterSet voters(NodeId... nodes) {
    return votersAmong(List.of(A, B, C), nodes);
  }

  static VoterSet votersAmong(List<NodeId> all, NodeId... nodes) {
    var voters = VoterSet.withUnknownStores(all);
    for (var node : nodes) {
      voters = voters.with(new Voter(node, new StoreId("store-" + node)));
    }
    return voters;
  }

  public static SyncSet set(int copies, NodeId... nodes) {
    var members = new HashSet<Incarnation>();
    for (var node : nodes) {
      members.add(new Incarnation(node, 1));
    }
    return new SyncSet(members, copies);
  }

  Members hears(One one) {
    heard.put(one.node, one.status());
    return this;
  }

  public Members hears(MemberStatus status) {
    heard.put(status.node(), status);
    return this;
  }

  /** The member has just become unreachable; its last status is still known. */
  Members quiet(NodeId node) {
    quiet.put(node, new Silence(Instant.EPOCH, Optional.ofNullable(heard.get(node))));
    return this;
  }

  public Members silent(NodeId node) {
    heard.remove(node);
    return this;
  }

  public Members set(Optional<SyncSet> newSet) {
    set = newSet;
    return this;
  }

  public Members leader(Optional<NodeId> node) {
    leader = node;
    return this;
  }

  /** Only the members that have a key are known. */
  Members withEtcd() {
    store = Optional.of(new EtcdReport(Optional.empty(), Optional.empty(), EtcdSpace.UNKNOWN));
    voters = new VoterSet(new TreeMap<>());
    all = List.of(A);
    return this;
  }

  public NodeView view() {
    var record =
        new ClusterRecord(
            7,
            Optional.of(A),
            Optional.of(A),
            3,
            voters,
            outgoing,
            set,
            history,
            5_000,
            Optional.of(SYSTEM),
            Map.of());
    return new NodeView(
        "main",
        self.end(end).status(),
        detail,
        leader.equals(Optional.of(A)),
        leader.equals(Optional.of(A)) ? leaseUntil : Duration.ZERO,
        leader,
        lost,
        new TreeMap<>(heard),
        quiet,
        all,
        Optional.of(record).filter(_ -> founded),
        Optional.empty(),
        settings(),
        NOW,
        "stay",
        WritePathStatus.HEALTHY,
        FailoverLog.EMPTY,
        store);
  }

  /** Builds the status of a member: by default, a standby that streams without lag. */
  public static final class One {
    final NodeId node;
    boolean witness;
    PgState state = PgState.RUNNING;
    PgRole role = PgRole.REPLICA;
    int timeline = 3;
    Optional<Long> end = Optional.of(END);
    boolean streams = true;
    Optional<String> system = Optional.of(SYSTEM);
    Tags tags = Tags.NONE;
    long incarnation = 1;
    long toReplay;
    Optional<List<Condition>> conditions = Optional.empty();
    Optional<Ability> ability = Optional.of(Ability.FREE);
    Optional<String> trouble = Optional.empty();
    String version = "0.1.0";
    Optional<Rehearsal> rehearsal = Optional.of(Rehearsal.PASSED);

    public One(NodeId node) {
      this.node = node;
    }

    public One primary() {
      role = PgRole.PRIMARY;
      streams = false;
      return this;
    }

    public One witness() {
      witness = true;
      rehearsal = Optional.empty();
      return empty();
    }

    One empty() {
      role = PgRole.UNINITIALIZED;
      system = Optional.empty();
      return stopped();
    }

    One stopped() {
      state = PgState.STOPPED;
      end = Optional.empty();
      streams = false;
      return this;
    }

    One end(long bytes) {
      end = Optional.of(bytes);
      return this;
    }

    One timeline(int number) {
      timeline = number;
      return this;
    }

    One broken() {
      streams = false;
      return this;
    }

    One system(String identifier) {
      system = Optional.of(identifier);
      return this;
    }

    public One tags(Map<String, Object> values) {
      tags = new Tags(values);
      return this;
    }

    One incarnation(long number) {
      incarnation = number;
      return this;
    }

    One ability(Optional<Ability> newAbility) {
      ability = newAbility;
      return this;
    }

    /** The member runs this version of Patroni, whose status has fewer fields. */
    One patroni(String itsVersion) {
      version = itsVersion;
      return ability(Optional.empty()).rehearsal(Optional.empty());
    }

    One rehearsal(Optional<Rehearsal> result) {
      rehearsal = result;
      return this;
    }

    public One version(String itsVersion) {
      version = itsVersion;
      return this;
    }

    One trouble(String text) {
      trouble = Optional.of(text);
      return this;
    }

    public MemberStatus status() {
      var primary = role == PgRole.PRIMARY;
      var lsn = end.map(Lsn::new);
      return MemberStatus.builder(node)
          .version(version)
          .apiUrl("http://10.0.0.1:8008/patroni")
          .postgres(witness ? Optional.empty() : Optional.of(new Endpoint("10.0.0.1", 5432)))
          .state(state)
          .role(role)
          .timeline(end.map(_ -> timeline))
          .location(lsn.filter(_ -> primary))
          .received(lsn.filter(_ -> !primary))
          .replayed(end.map(it -> new Lsn(it - toReplay)).filter(_ -> !primary))
          .replicationState(streams ? Optional.of("streaming") : Optional.empty())
          .systemIdentifier(system)
          .cluster(Optional.of(SYSTEM))
          .serverVersion(Optional.of(150_012))
          .tags(tags)
          .ready(primary)
          .transport("pekko://matriarch@%s.example.com:7400#1".formatted(node))
          .incarnation(Optional.of(incarnation))
          .ability(ability)
          .trouble(trouble)
          .rehearsal(rehearsal)
          .conditions(conditions)
          .build();
    }
  }
}
