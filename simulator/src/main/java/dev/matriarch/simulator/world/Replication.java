package dev.matriarch.simulator.world;

import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Streaming and synchronous replication of one PostgreSQL. Both continue whatever the agent does: a
 * superseded primary acknowledges what its standbys confirm, and a standby streams until it is cut
 * off.
 */
public final class Replication {
  private static final long STREAM_EVERY_US = 50_000;

  /** A connection whose other end is silent counts as established for this long. */
  private static final long TIMEOUT_US = 2_000_000;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private record Setting(Host upstream, String name) {}

  public final InForce inForce;

  /** The ID in the data directory; 0 if it has none. */
  public long incarnation;

  /** The server that its WAL receiver connects to. */
  public Optional<Host> upstream = Optional.empty();

  /** Whether it restores WAL from the archive when none is streamed, and how much. */
  boolean restores;

  RestoreLimit limit = RestoreLimit.NONE;

  private final Host host;
  private final World<?> world;
  private final Postgres postgres;
  private String name;
  private Incarnation identity;

  /** A new upstream and name that the WAL receiver does not use yet. */
  private Optional<Setting> unused = Optional.empty();

  private long connection;
  private long heardUs = NEVER;
  private long upstreamLife;
  private long streamedLife = -1;

  /** As primary: commits before this position wait for no standby. */
  private long begunAt;

  /**
   * As primary: the highest position ever confirmed. No commit below it waits, whoever is
   * connected.
   */
  private long released;

  private final Map<Incarnation, Long> confirmed = new HashMap<>();

  /** As primary: the names in which copies of standbys stream. Each holds its member's slot. */
  private final List<Incarnation> copies = new ArrayList<>();

  Replication(Host host, Postgres postgres) {
    this.host = host;
    this.postgres = postgres;
    world = host.world;
    name = host.id.value();
    identity = Incarnation.ofMember(host.id);
    inForce = new InForce(host);
  }

  /** Its {@code application_name}. */
  String name() {
    return name;
  }

  /** The data that its name stands for. */
  public Incarnation identity() {
    return identity;
  }

  public void follow(Host from, String as, RestoreLimit within) {
    if (postgres.phase != Postgres.Phase.STANDBY) {
      return;
    }
    if (postgres.faults.keepsReceiver && silence().isPresent()) {
      unused = Optional.of(new Setting(from, as));
      limit = within;
    } else {
      connect(from, as, within);
    }
  }

  /** Its {@code primary_conninfo}. */
  public InstanceStatus.UpstreamSetting setting() {
    return new InstanceStatus.UpstreamSetting(
        "",
        Optional.of(unused.map(Setting::name).orElse(name)),
        unused.map(Setting::upstream).or(() -> upstream).map(it -> it.address));
  }

  /** The next WAL receiver uses the current setting. */
  void endReceiver() {
    unused.ifPresent(it -> connect(it.upstream(), it.name(), limit));
  }

  private void connect(Host from, String as, RestoreLimit within) {
    unused = Optional.empty();
    upstream = Optional.of(from);
    name = as;
    identity = IncarnationName.parse(as).orElseThrow();
    restores = true;
    limit = within;
    heardUs = NEVER;
    var thisConnection = ++connection;
    world.time.after(world.dice.between(500, 10_000), () -> stream(thisConnection));
  }

  void restoreOnly(RestoreLimit within) {
    cutOff();
    restores = true;
    limit = within;
  }

  /** Removes the upstream and {@code restore_command}. */
  void cutOff() {
    unused = Optional.empty();
    upstream = Optional.empty();
    heardUs = NEVER;
    connection++;
    restores = false;
  }

  /** Its WAL sender is terminated. The standby reconnects by itself. */
  public void disconnect() {
    heardUs = NEVER;
  }

  private void stream(long thisConnection) {
    if (connection == thisConnection) {
      receive(!world.injectsFaults || world.dice.hits(0.8));
      world.time.after(
          world.delayUs(STREAM_EVERY_US, 0.05, 6 * STREAM_EVERY_US), () -> stream(thisConnection));
    }
  }

  private void receive(boolean all) {
    if (postgres.faults.receiverHangs || postgres.faults.receiverMissing) {
      return;
    }
    var from = upstream.orElseThrow();
    if (!canStreamFrom(from) || (postgres.tail.hasBacklog() && heardUs == NEVER)) {
      heardUs = from.on && world.reaches(from, host) ? NEVER : heardUs;
      if (silence().isEmpty()) {
        endReceiver();
      }
      return;
    }
    heardUs = world.time.nowUs();
    upstreamLife = from.postgres.startCount();
    streamedLife = postgres.startCount();
    var flushed = postgres.wal.orElseThrow();
    if (!host.stalled && postgres.faults.disk == ServerFaults.Disk.HEALTHY) {
      var theirs = from.postgres.wal.orElseThrow();
      var next = all ? theirs : postgres.wal.orElseThrow().partOf(theirs, world.dice);
      flushed = postgres.tail.receive(from, next);
    }
    // A standby that receives nothing still reports its position, which moves its slot.
    confirm(from.postgres, flushed);
  }

  private boolean reaches(Host from) {
    return from.postgres.runs()
        && from.postgres.hasReplayed()
        && !from.postgres.foreign
        && !from.postgres.tail.refusesConnections()
        && postgres.hasReplayed()
        && world.reaches(from, host);
  }

  /** A standby serves other standbys too. */
  boolean canStreamFrom(Host from) {
    return reaches(from)
        && !from.postgres.replication.copies.contains(identity)
        && postgres.wal.orElseThrow().isPrefixOf(from.postgres.wal.orElseThrow());
  }

  /** A copy of the standby's data that has its name takes its slot, and confirms all WAL. */
  public void connectCopyOf(Replication standby) {
    standby.disconnect();
    copies.add(standby.identity);
    streamToCopy(standby.identity, postgres.run());
  }

  public void stopCopies() {
    copies.clear();
  }

  List<Incarnation> copies() {
    return List.copyOf(copies);
  }

  private void streamToCopy(Incarnation as, long run) {
    if (postgres.run() != run) {
      copies.remove(as);
    } else if (copies.contains(as)) {
      confirmed.merge(as, walEnd(), Math::max);
      world.time.after(STREAM_EVERY_US, () -> streamToCopy(as, run));
    }
  }

  /** The time since the upstream's last message; empty if there is no connection. */
  public Optional<Duration> silence() {
    var us = world.time.nowUs() - heardUs;
    return us < TIMEOUT_US || (postgres.faults.receiverHangs && heardUs != NEVER)
        ? Optional.of(Duration.ofNanos(us * 1000))
        : Optional.empty();
  }

  boolean hasStreamed() {
    return streamedLife == postgres.startCount();
  }

  /** The confirmation may arrive late, even after the standby has disconnected. */
  private void confirm(Postgres primary, Wal flushed) {
    var run = primary.run();
    var as = identity;
    if (primary.phase == Postgres.Phase.PRIMARY
        && primary.replication.confirmed.getOrDefault(as, -1L) < flushed.end()) {
      world.time.after(
          world.dice.between(200, world.injectsFaults ? 20_000 : 2_000),
          () -> {
            if (primary.run() == run) {
              primary.replication.confirmed.merge(as, flushed.end(), Math::max);
            }
          });
    }
  }

  /** The standbys that have a connection to this server. */
  public List<Replication> connected() {
    var standbys = new ArrayList<Replication>();
    for (var other : world.hosts()) {
      var it = other.postgres.replication;
      if (it.follows(host)
          && it.upstreamLife == postgres.startCount()
          && it.silence().isPresent()) {
        standbys.add(it);
      }
    }
    return standbys;
  }

  public boolean follows(Host from) {
    return upstream.equals(Optional.of(from));
  }

  /** Whether its chain of upstreams ends at {@code primary}. */
  public boolean isFedBy(Host primary) {
    var link = upstream;
    for (var step = 0; step <= world.hosts().size() && !link.equals(Optional.of(primary)); step++) {
      link = link.flatMap(it -> it.postgres.replication.upstream);
    }
    return link.equals(Optional.of(primary));
  }

  /** At a clean shutdown. During the faults, a standby may miss the last WAL. */
  void sendRest() {
    connected().forEach(it -> it.receive(!world.injectsFaults || world.dice.hits(0.8)));
  }

  /** This server starts to run as primary. */
  void begun() {
    confirmed.clear();
    released = 0;
    begunAt = postgres.wal.orElseThrow().end();
    inForce.begun(begunAt);
  }

  /**
   * The newest setting, if it is in effect and all earlier WAL is on as many standbys as it says.
   */
  public Optional<SyncSet> proven() {
    var set = inForce.goal().waitsFor();
    if (set.isEmpty()
        || (inForce.sinceEnd().isEmpty() && world.mutation != Mutation.PROVEN_BEFORE_IN_FORCE)) {
      return Optional.empty();
    }
    long end = inForce.sinceEnd().filter(_ -> world.mutation != Mutation.NO_CATCH_UP).orElse(0L);
    var copies =
        set.get().members().stream()
            .filter(it -> it.node().equals(host.id) || confirmed.getOrDefault(it, -1L) >= end)
            .count();
    return set.filter(it -> copies >= it.copies());
  }

  /** The end of the commits that were acknowledged to clients, if there are any. */
  public Optional<Long> acknowledgeable() {
    released =
        Math.max(
            released,
            inForce.waiting().filter(_ -> !inForce.mayBeUnset()).map(this::heldBy).orElse(0L));
    var end =
        postgres.wal.map(it -> inForce.mayBeUnset() ? it.end() : Math.min(it.end(), released));
    return world.slots.exposed(host, end).filter(it -> it > begunAt);
  }

  /** With {@code FIRST}, only the first of the connected standbys count. */
  private long heldBy(InForce.Waiting waiting) {
    var ends = new ArrayList<Long>();
    for (var standby : waiting.named()) {
      var end = toldBy(standby);
      if (end >= 0 && !(waiting.inOrder() && ends.size() == waiting.awaited())) {
        ends.add(end);
      }
    }
    ends.sort(Comparator.reverseOrder());
    return ends.size() < waiting.awaited() ? 0 : ends.get(waiting.awaited() - 1);
  }

  /**
   * What PostgreSQL counts for a standby; -1 if it is absent. The first message on a connection is
   * the standby's replay position, whatever WAL that is (walreceiver.c, WalReceiverMain). A
   * diverged standby sends it again and again, because its connections end at the fork.
   */
  private long toldBy(Incarnation standby) {
    var own = postgres.wal.orElseThrow();
    var there = world.host(standby.node()).postgres;
    if (there.replication.follows(host)
        && there.replication.identity.equals(standby)
        && there.replication.reaches(host)) {
      var theirs = there.wal.orElseThrow();
      if (theirs.isServedBy(own) && !theirs.isPrefixOf(own)) {
        return theirs.end();
      }
    }
    return confirmed.getOrDefault(standby, -1L);
  }

  long walEnd() {
    return postgres.wal.map(Wal::end).orElse(0L);
  }

  boolean endsInsideRecord() {
    return postgres.tail.partialBytes() > 0;
  }

  long confirmedBy(Incarnation standby) {
    return confirmed.getOrDefault(standby, 0L);
  }

  /** The standbys that have confirmed all WAL up to {@code end}. */
  public Stream<Incarnation> confirming(long end) {
    return confirmed.entrySet().stream().filter(it -> it.getValue() >= end).map(Map.Entry::getKey);
  }
}
