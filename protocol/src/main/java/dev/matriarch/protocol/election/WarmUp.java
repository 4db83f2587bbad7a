package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Warms up the JVM with an in-memory cluster of three nodes that bootstraps, switches over and
 * fails over. It has no external effects.
 *
 * <p>Code is slow on its first run: classes are initialized, switches and lambdas are linked, and
 * the bytecode is interpreted. Elections are so rare that clients would otherwise wait for all that
 * during a real failover.
 */
public final class WarmUp {
  private static final Duration TICK = Duration.ofMillis(25);

  /** Enough for several heartbeats. */
  private static final int TICKS_MIN = 12;

  private static final int TICKS_MAX = 400;
  private static final long TTL_MS = 2_000;
  private static final String DATABASE = "rehearsal";

  private final UnaryOperator<ElectionMessage> wire;
  private final SortedMap<NodeId, Member> cluster = new TreeMap<>();
  private final Deque<ElectionEffect.Send> inFlight = new ArrayDeque<>();
  private Duration now = Duration.ofMinutes(1);

  /** The primary's synchronous setting. */
  private Optional<SyncSet> setting = Optional.empty();

  private long proposals;

  /** One node. Its PostgreSQL is derived from the view of its election machine. */
  private static final class Member {
    final ElectionMachine machine;
    final Duration jitter;
    ElectionState state;
    Position position = new Position(1, new Lsn(1_000));
    boolean down;

    Member(ElectionMachine machine, Duration jitter, ElectionState state) {
      this.machine = machine;
      this.jitter = jitter;
      this.state = state;
    }
  }

  private WarmUp(UnaryOperator<ElectionMessage> wire) {
    this.wire = wire;
    var nodes = new TreeSet<NodeId>();
    for (var name : new String[] {"a", "b", "c"}) {
      nodes.add(new NodeId(name));
    }
    for (var node : nodes) {
      var machine =
          new ElectionMachine(
              node, nodes, ElectionTiming.FAST, new BootstrapConfig(TTL_MS, Map.of("ttl", 2)));
      var voter = VoterState.fresh(node, new StoreId("store-" + node), 1);
      var jitter = TICK.multipliedBy(cluster.size());
      cluster.put(node, new Member(machine, jitter, machine.booted(voter, now)));
    }
  }

  /**
   * Runs the warm-up, in a fraction of a second.
   *
   * @param wire applied to each message between two nodes
   * @return the final term, after three elections
   * @throws IllegalStateException if a phase does not finish, which is a bug
   */
  public static long run(UnaryOperator<ElectionMessage> wire) {
    return new WarmUp(wire).run();
  }

  private long run() {
    cluster.values().forEach(this::observe); // a bootstrap waits for all positions
    until("founding", () -> leader().isPresent());
    propose(new RecordChange.Identify(DATABASE), record -> record.systemIdentifier().isPresent());
    enableSynchronousMode(2);
    var first = leader().orElseThrow();
    switchOver(first);
    until("a hand-over", () -> leader().filter(it -> !it.equals(first)).isPresent());
    var second = leader().orElseThrow();
    member(second).down = true;
    until("a fail-over", () -> leader().filter(it -> !it.equals(second)).isPresent());
    member(second).down = false;
    var third = leader().orElseThrow();
    until("the return", () -> record(member(second)).leader().equals(Optional.of(third)));
    return record(member(third)).term();
  }

  /** Enables synchronous mode in the required order: first the setting, then the record. */
  private void enableSynchronousMode(int copies) {
    var members = cluster.keySet().stream().map(it -> new Incarnation(it, 1)).toList();
    setting = Optional.of(new SyncSet(OrderedCopy.set(members), copies));
    until("a setting", () -> true);
    propose(new RecordChange.SetSyncSet(setting), record -> record.sync().isPresent());
  }

  private void switchOver(NodeId from) {
    var member = member(from);
    var nobody = replication(Optional.empty(), Optional.empty(), Set.of(), Optional.empty());
    step(member, new ElectionInput.LocalChanged(now, local(member, Optional.empty(), nobody)));
    var to = cluster.keySet().stream().filter(it -> !it.equals(from)).findFirst();
    step(
        member,
        new ElectionInput.StepDown(
            now,
            to,
            Optional.of(member.position),
            Optional.of("a rehearsal"),
            Optional.empty(),
            Optional.empty(),
            Duration.ZERO));
  }

  private void propose(RecordChange change, Predicate<ClusterRecord> made) {
    var leader = member(leader().orElseThrow());
    step(leader, new ElectionInput.Propose(now, ++proposals, change));
    until("a change", () -> made.test(record(leader)));
  }

  private void until(String what, BooleanSupplier reached) {
    for (var ticks = 0; ticks < TICKS_MIN || !reached.getAsBoolean(); ticks++) {
      if (ticks == TICKS_MAX) {
        throw new IllegalStateException("the rehearsal of %s does not end".formatted(what));
      }
      now = now.plus(TICK);
      for (var member : cluster.values()) {
        if (!member.down) {
          observe(member);
          step(member, new ElectionInput.Tick(now, member.jitter));
        }
      }
    }
  }

  /** Reports a PostgreSQL that has carried out all orders instantly. */
  private void observe(Member member) {
    var local = local(member);
    if (!local.equals(member.state.local())) {
      step(member, new ElectionInput.LocalChanged(now, local));
    }
  }

  private LocalPostgres local(Member member) {
    var view = member.machine.view(member.state, now);
    var fence = view.orders().fenceFor();
    return switch (fence.isPresent() ? new LeaseView.Vacant(Optional.empty()) : view.lease()) {
      case LeaseView.Mine(_, _, var record) -> {
        member.position =
            new Position(record.timeline(), new Lsn(member.position.lsn().bytes() + 100));
        yield local(
            member,
            Optional.of(record.timeline()),
            replication(fence, Optional.empty(), Set.of(setting), setting));
      }
      case LeaseView.Theirs(var leader, var record) -> {
        member.position = member(leader).position;
        var source = Optional.of(new WalSource(leader, record.timeline()));
        yield local(
            member, Optional.empty(), replication(fence, source, Set.of(), Optional.empty()));
      }
      case LeaseView.Vacant _, LeaseView.Loading _, LeaseView.Mute _ ->
          local(
              member,
              Optional.empty(),
              replication(fence, Optional.empty(), Set.of(), Optional.empty()));
    };
  }

  private static LocalPostgres.Replication replication(
      Optional<Ballot> fence,
      Optional<WalSource> source,
      Set<Optional<SyncSet>> settings,
      Optional<SyncSet> proven) {
    return new LocalPostgres.Replication(Optional.of(1L), fence, source, false, settings, proven);
  }

  private static LocalPostgres local(
      Member member, Optional<Integer> primaryOn, LocalPostgres.Replication replication) {
    return new LocalPostgres(
        true,
        Optional.of(true),
        primaryOn,
        Optional.of(member.position),
        Optional.of(DATABASE),
        1,
        Long.MAX_VALUE,
        replication);
  }

  private void step(Member member, ElectionInput input) {
    accept(member, input);
    while (!inFlight.isEmpty()) {
      var send = inFlight.removeFirst();
      var to = member(send.to());
      if (!to.down) {
        accept(to, new ElectionInput.Received(now, wire.apply(send.message()), Duration.ZERO));
      }
    }
  }

  private void accept(Member member, ElectionInput input) {
    var step = member.machine.step(member.state, input);
    member.state = step.state();
    for (var effect : step.effects()) {
      switch (effect) {
        case ElectionEffect.Send send -> inFlight.addLast(send);
        case ElectionEffect.Decided _ -> {}
      }
    }
  }

  private Optional<NodeId> leader() {
    return cluster.entrySet().stream()
        .filter(it -> !it.getValue().down)
        .filter(it ->
            it.getValue().machine.leaseView(it.getValue().state, now) instanceof LeaseView.Mine)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  private Member member(NodeId node) {
    return Optional.ofNullable(cluster.get(node)).orElseThrow();
  }

  private static ClusterRecord record(Member member) {
    return member.state.voter().record().orElseThrow();
  }
}
