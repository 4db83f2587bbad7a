package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.List;
import java.util.Optional;

/** Builds a {@link MemberStatus}, by default that of a witness. */
public final class StatusBuilder {
  private final NodeId node;
  private Optional<Rehearsal> rehearsal = Optional.empty();
  private PgRole role = PgRole.UNINITIALIZED;
  private Optional<Integer> timeline = Optional.empty();
  private Optional<Lsn> received = Optional.empty();
  private Optional<Lsn> replayed = Optional.empty();
  private Optional<Long> incarnation = Optional.empty();
  private Optional<NodeId> upstream = Optional.empty();
  private Optional<List<PoolerReport>> poolers = Optional.empty();
  private Optional<Endpoint> postgres = Optional.empty();
  private Optional<Rebuilding> rebuilding = Optional.empty();
  private Optional<String> replication = Optional.empty();
  private Optional<Lsn> leaderEnd = Optional.empty();
  private Tags tags = Tags.NONE;
  private Optional<String> startingOn = Optional.empty();
  private boolean paused;
  private boolean ready;
  private String transport = "";
  private Optional<Ability> ability = Optional.empty();
  private Optional<EarlyFollowers> earlyFollowers = Optional.empty();
  private Optional<SlotReport> slots = Optional.empty();
  private Optional<Warmth> warmth = Optional.empty();

  public StatusBuilder(NodeId node) {
    this.node = node;
  }

  /** A standby on timeline 1 that has replayed all its WAL and is not streaming. */
  public static StatusBuilder standby(NodeId node, long end) {
    return new StatusBuilder(node)
        .postgres(Optional.of(new Endpoint(node.value(), 5432)))
        .running(PgRole.REPLICA, 1)
        .incarnation(1)
        .received(end)
        .replayed(end);
  }

  /** Its server accepts no connections yet. */
  public StatusBuilder starting(String systemIdentifier) {
    role = PgRole.REPLICA;
    startingOn = Optional.of(systemIdentifier);
    return this;
  }

  public StatusBuilder streaming() {
    return replication(Optional.of("streaming"));
  }

  public StatusBuilder running(PgRole as, int onTimeline) {
    role = as;
    timeline = Optional.of(onTimeline);
    return this;
  }

  public StatusBuilder received(long bytes) {
    received = Optional.of(new Lsn(bytes));
    return this;
  }

  public StatusBuilder replayed(long bytes) {
    replayed = Optional.of(new Lsn(bytes));
    return this;
  }

  public StatusBuilder leaderEnd(long bytes) {
    leaderEnd = Optional.of(new Lsn(bytes));
    return this;
  }

  public StatusBuilder incarnation(long value) {
    incarnation = Optional.of(value);
    return this;
  }

  public StatusBuilder upstream(NodeId value) {
    upstream = Optional.of(value);
    return this;
  }

  public StatusBuilder pooler(PoolerReport value) {
    poolers = Optional.of(List.of(value));
    return this;
  }

  public StatusBuilder postgres(Optional<Endpoint> value) {
    postgres = value;
    return this;
  }

  public StatusBuilder rebuilding(Optional<Rebuilding> value) {
    rebuilding = value;
    return this;
  }

  public StatusBuilder replication(Optional<String> value) {
    replication = value;
    return this;
  }

  public StatusBuilder tags(Tags value) {
    tags = value;
    return this;
  }

  public StatusBuilder paused(boolean value) {
    paused = value;
    return this;
  }

  public StatusBuilder ready(boolean value) {
    ready = value;
    return this;
  }

  public StatusBuilder transport(String value) {
    transport = value;
    return this;
  }

  public StatusBuilder ability(Optional<Ability> value) {
    ability = value;
    return this;
  }

  public StatusBuilder earlyFollowers(Optional<EarlyFollowers> value) {
    earlyFollowers = value;
    return this;
  }

  public StatusBuilder slots(Optional<SlotReport> value) {
    slots = value;
    return this;
  }

  public StatusBuilder warmth(Warmth value) {
    warmth = Optional.of(value);
    return this;
  }

  public StatusBuilder rehearsal(Optional<Rehearsal> value) {
    rehearsal = value;
    return this;
  }

  public MemberStatus build() {
    var runs = role != PgRole.UNINITIALIZED;
    return MemberStatus.builder(node)
        .version("0.1.0")
        .apiUrl("http://10.0.0.1:8008/patroni")
        .postgres(postgres)
        .state(startingOn.isPresent() ? PgState.STARTING : runs ? PgState.RUNNING : PgState.STOPPED)
        .role(role)
        .rebuilding(rebuilding)
        .timeline(timeline)
        .received(received)
        .replayed(replayed)
        .replicationState(replication)
        .systemIdentifier(startingOn)
        .serverVersion(Optional.of(150_000).filter(_ -> runs))
        .tags(tags)
        .paused(paused)
        .ready(ready)
        .transport(transport)
        .incarnation(incarnation)
        .ability(ability)
        .upstream(upstream)
        .earlyFollowers(earlyFollowers)
        .leaderEnd(leaderEnd)
        .slots(slots)
        .poolers(poolers)
        .warmth(warmth)
        .rehearsal(rehearsal)
        .build();
  }
}
