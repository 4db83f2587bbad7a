package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.leaving.LeavingInput;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.stage.EtcdSetup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Injects faults and operator actions. */
final class EtcdFaults {
  private static final long SECOND_US = 1_000_000;

  private final EtcdWorld world;
  private final Dice dice;
  private Optional<EtcdHost> tagged = Optional.empty();

  EtcdFaults(EtcdWorld world) {
    this.world = world;
    dice = world.dice.stream("faults");
  }

  void begin() {
    for (var host : world.hosts()) {
      world.time.after(dice.between(0, 3 * SECOND_US), host::start);
    }
    world.repeatDuringFaults(
        world.setup.faultEveryUs(), () -> inject(dice.stream("host").of(world.hosts())));
    if (world.leaves) {
      world.time.after(dice.between(8 * SECOND_US, 40 * SECOND_US), this::leaveEtcd);
    }
    var tags = dice.stream("nofailover");
    if (world.setup.patroni() == 0 && world.off.isEmpty() && tags.hits(0.3)) {
      var host = tags.of(world.hosts());
      world.time.after(tags.between(10 * SECOND_US, 30 * SECOND_US), () -> tagNofailover(host));
    }
    if (world.fills) {
      world.time.after(dice.between(5 * SECOND_US, 35 * SECOND_US), this::fillStore);
    }
  }

  /** Candidates then have to fetch its WAL, in the middle of the other faults. */
  private void tagNofailover(EtcdHost host) {
    if (world.injectsFaults && host.fileTags.mayLead()) {
      host.tag("nofailover", true);
      tagged = Optional.of(host);
    }
  }

  private void fillStore() {
    world.service.full = true;
    world.time.after(dice.between(SECOND_US, 20 * SECOND_US), this::freeStore);
  }

  /**
   * The rules assume that every running agent has noticed that etcd is full before an operator
   * frees space. Defragmentation stalls etcd, which may then revoke a renewed lease.
   */
  private void freeStore() {
    if (world.hosts().stream().anyMatch(it -> it.agent.isUp() && !knowsFullStore(it))) {
      world.time.after(SECOND_US / 10, this::freeStore);
      return;
    }
    world.service.full = false;
    var leader = world.service.model.keys().leader().filter(it -> !it.isLeftMarker());
    if (leader.isPresent() && world.injectsFaults && dice.hits(0.5)) {
      world.service.model.revoke(leader.get().lease());
      cutOff(world.host(new NodeId(leader.get().name())), 5 * SECOND_US);
    }
  }

  private boolean knowsFullStore(EtcdHost host) {
    return world.off.isPresent()
        || (host.agent instanceof EtcdAgent agent
            && (agent.own().hasLeft()
                || agent.state.memory().filter(EtcdMemory::full).isPresent()));
  }

  /** Asks every agent to leave etcd, repeatedly while faults are injected. */
  private void leaveEtcd() {
    if (!world.injectsFaults) {
      return;
    }
    for (var host : world.hosts()) {
      if (host.agent instanceof EtcdAgent agent && agent.isUp() && !agent.paused()) {
        agent.own().take(new LeavingInput.EtcdStateChanged(host.now(), agent.state));
        agent.own().take(new LeavingInput.Asked(host.now()));
      }
    }
    if (dice.hits(0.2)) { // it may miss that one attempt ends, and the next begins
      cutOff(dice.of(world.hosts()), dice.between(5 * SECOND_US, 20 * SECOND_US));
    }
    world.time.after(dice.between(SECOND_US, 5 * SECOND_US), this::leaveEtcd);
  }

  private void inject(EtcdHost host) {
    switch ((int) dice.stream("kind").between(0, 19)) {
      case 0, 1, 2 -> hangs(host);
      case 3, 4, 5 -> {
        if (host.agent instanceof EtcdAgent) {
          host.restartAgent(dice.between(200_000, 9 * SECOND_US));
        }
      }
      case 6 -> {
        if (host.on) {
          host.note(() -> "the host dies");
          host.crash(dice.between(SECOND_US, 12 * SECOND_US));
        }
      }
      case 7, 8 -> world.service.deposes(dice.between(SECOND_US, 12 * SECOND_US));
      case 9 ->
          world.service.silent(dice.between(500_000, dice.hits(0.2) ? 15_000_000 : 2_000_000));
      case 10, 11 -> cutOff(host, dice.between(500_000, 12 * SECOND_US));
      case 12 -> {
        host.partitioned = true;
        world.time.after(dice.between(SECOND_US, 12 * SECOND_US), () -> host.partitioned = false);
      }
      case 13 -> host.postgres.died();
      case 14 -> {
        if (world.service.model.keys().leader().isPresent() || !hasPrimaryBeside(host)) {
          requestFailover(host.id);
        }
      }
      case 15 -> isolateLeader();
      default -> operate(host);
    }
  }

  /** Only Matriarch agents hang. A hung Patroni has no guardian to stop its primary. */
  private void hangs(EtcdHost host) {
    if (host.agent instanceof EtcdAgent && host.agent.isUp()) {
      var lasting = dice.between(300_000, 9 * SECOND_US);
      host.note(() -> "the agent hangs for %d ms".formatted(lasting / 1000));
      host.agent.pause(lasting);
    }
  }

  /** Cuts the leader off from etcd and from the other members. */
  private void isolateLeader() {
    var lasting = dice.between(SECOND_US, 15 * SECOND_US);
    world.hosts().stream()
        .filter(it -> it.agent.leads())
        .forEach(host -> {
          cutOff(host, lasting);
          host.partitioned = true;
          world.time.after(lasting, () -> host.partitioned = false);
        });
  }

  private void cutOff(EtcdHost host, long lasting) {
    world.marks.reached(EtcdMark.CUT_OFF_FROM_THE_STORE);
    host.note(() -> "is cut off from the store");
    host.cutOff = true;
    world.time.after(lasting, () -> host.cutOff = false);
  }

  /** Writes a switchover or failover request directly to etcd, as patronictl does. */
  private void requestFailover(NodeId member) {
    var leader = world.service.model.keys().leader().map(it -> new NodeId(it.name()));
    var order =
        new FailoverKey(
            leader, dice.hits(0.7) ? Optional.of(member) : Optional.empty(), Optional.empty());
    if (leader.isEmpty()
        && order.member().map(world::host).filter(this::hasPrimaryBeside).isPresent()) {
      return;
    }
    world.trace.note(member, () -> "an operator wants " + order);
    var _ =
        world.service.model.write(
            new EtcdWrite(List.of(), List.of(new EtcdChange.PutFailover(order))));
  }

  private void operate(EtcdHost host) {
    if (!(host.agent instanceof EtcdAgent agent) || !agent.isUp() || agent.paused()) {
      return;
    }
    switch ((int) dice.between(0, 10)) {
      case 0 -> {
        if (!hasPrimaryBeside(host)) {
          world.marks.reached(EtcdMark.FORCED);
          agent.force("an operator", dice.stream("fetches").hits(0.7));
        }
      }
      case 1 -> agent.resign();
      case 2 -> {
        if (world.leaves || world.setup.patroni() > 0) {
          return; // a member that returns during the pause would not know of an unbound primary
        }
        world.marks.reached(EtcdMark.PAUSED);
        var _ = configure(agent, Map.of("pause", true));
        if (dice.hits(0.5)) { // maintenance of etcd
          world.time.after(
              dice.between(SECOND_US, 4 * SECOND_US),
              () -> {
                if (world.injectsFaults) {
                  world.service.silent(dice.between(SECOND_US, 12 * SECOND_US));
                }
              });
        }
        world.time.after(dice.between(SECOND_US, 15 * SECOND_US), this::resume);
      }
      case 3, 4, 5, 6, 7 -> {
        var ttl = dice.hits(0.5) ? 3L : EtcdSetup.LONG_TTL.toSeconds();
        var _ = configure(agent, Map.of("ttl", ttl));
      }
      default -> {
        var _ = configure(agent, Map.of());
      }
    }
  }

  /**
   * Whether another primary may be running without a lease. An operator checks this before forcing
   * a failover to {@code host}.
   */
  private boolean hasPrimaryBeside(EtcdHost host) {
    var unbound = world.service.model.keys().status().value().flatMap(StatusKey::unbound);
    return world.hosts().stream()
        .filter(it -> it != host && it.postgres.primaryOn().isPresent())
        .anyMatch(it -> it.agent.knowsPause() || unbound.equals(Optional.of(it.id)));
  }

  /** Merges {@code settings} into the dynamic configuration, and returns the ID of the proposal. */
  static Optional<Long> configure(EtcdAgent agent, Map<String, Object> settings) {
    return agent
        .view()
        .known()
        .map(record -> {
          var after = new HashMap<>(record.config());
          after.putAll(settings);
          return agent.change(after, record.config());
        });
  }

  private void resume() {
    for (var host : world.hosts()) {
      if (host.agent instanceof EtcdAgent agent && agent.isUp() && !agent.paused()) {
        var _ = configure(agent, Map.of("pause", false));
        return;
      }
    }
  }

  /** Ends all outages, partitions and hangs. */
  void end() {
    world.service.heals();
    tagged.ifPresent(it -> it.tag("nofailover", false));
    for (var host : world.hosts()) {
      host.cutOff = false;
      host.partitioned = false;
      host.agent.wake();
    }
  }
}
