package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.EtcdMachine;
import dev.matriarch.protocol.etcd.EtcdTiming;
import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.leaving.LeavingInput;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.etcd.mutation.Mutant;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.mutation.NodeMutant;
import dev.matriarch.simulator.world.Gossip;
import dev.matriarch.simulator.world.Leadership;
import dev.matriarch.simulator.world.Supervisor;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An agent that runs the store machine, and the built-in election once the cluster leaves etcd. */
final class EtcdAgent extends EtcdMember implements Leadership {
  private final Mutant rules;
  private final EtcdCalls calls;
  private final OwnElection own;
  private EtcdMachine machine;
  EtcdMachineState state = EtcdMachineState.started();

  /** The parts that are recreated at each start of the agent. */
  private record Parts(Supervisor supervisor, Gossip gossip) {}

  private Optional<Parts> parts = Optional.empty();
  private Map<NodeId, MemberKey> heard = Map.of();
  private long handledRevision;

  EtcdAgent(EtcdHost host) {
    super(host);
    rules = new Mutant(world.off);
    calls = new EtcdCalls(world, host, this);
    machine = machine(rules.timing(world.setup.timing()));
    own = new OwnElection(host, this, rules);
  }

  private EtcdMachine machine(EtcdTiming timing) {
    return new EtcdMachine(
        host.id, timing, new BootstrapConfig(timing.ttl().toMillis(), world.bootstrapConfig()));
  }

  @Override
  public void start() {
    begins();
    state = EtcdMachineState.started();
    heard = Map.of();
    handledRevision = 0;
    var members =
        world.hosts().stream().map(it -> it.id).collect(Collectors.toCollection(TreeSet::new));
    var gossip =
        new Gossip(
            host,
            own::sendToAll,
            all -> {
              if (own.hasLeft()) {
                supervisor().heard(all);
              }
            });
    parts = Optional.of(new Parts(new Supervisor(host, this, members), gossip));
    host.note(() -> "the agent starts");
    own.begins();
    tick();
  }

  private void tick() {
    handle(EtcdInput.Tick::new);
    own.tick();
    later(world.dice.between(80_000, 200_000), this::tick);
  }

  Supervisor supervisor() {
    return parts.orElseThrow().supervisor();
  }

  Gossip gossip() {
    return parts.orElseThrow().gossip();
  }

  OwnElection own() {
    return own;
  }

  EtcdMachine machine() {
    return machine;
  }

  LeaseView view() {
    return own.isBeside() ? own.view() : machine.view(state, host.now());
  }

  @Override
  void watchFired() {
    later(0, () -> handle(EtcdInput.WatchFired::new));
  }

  @Override
  PeerAnswer answer() {
    var local = state.local();
    return new PeerAnswer(
        host.postgres.primaryOn().isPresent(),
        machine.couldLead(state, host.now()),
        local.position(),
        host.tags(),
        local.replication().fencedFor().isPresent(),
        local.systemIdentifier(),
        machine.continuity(state));
  }

  @Override
  boolean isRival() {
    return machine.isRival(state);
  }

  @Override
  boolean agrees() {
    var agrees = machine.failsafeAnswer(state) == FailsafeAnswer.ACCEPTED;
    if (agrees) {
      handle(EtcdInput.FailsafeAccepted::new);
    }
    return agrees;
  }

  @Override
  boolean knowsPause() {
    return state.memory().map(EtcdMemory::keys).filter(it -> it.mode().isPaused()).isPresent();
  }

  @Override
  boolean leads() {
    return isUp() && view() instanceof LeaseView.Mine;
  }

  @Override
  public void report(LocalPostgres reported) {
    var local =
        world.off.equals(Optional.of(EtcdRule.USABLE_FIRST))
            ? NodeMutant.despiteOutage(supervisor().node(), reported)
            : reported;
    handle(now -> new EtcdInput.LocalChanged(now, local));
    own.take(new LeavingInput.LocalChanged(host.now(), local));
  }

  @Override
  public long propose(RecordChange change) {
    return propose(world.nextId(), change);
  }

  private long propose(long id, RecordChange change) {
    world.referee.asked(id, change);
    later(
        0,
        () ->
            ask(
                now -> new EtcdInput.Propose(now, id, change),
                now -> new ElectionInput.Propose(now, id, change)));
    return id;
  }

  /** Proposes a configuration change with a marker for the final check, and returns its ID. */
  long change(Map<String, Object> config, Map<String, Object> over) {
    var id = world.nextId();
    var all = new HashMap<>(config);
    all.put(EtcdWorld.nameOf(id), true);
    var ttl = EtcdWorld.ttl(all).orElse(machine.timing().ttl()).toMillis();
    return (own.hasLeft() ? electedLeader() : this)
        .propose(id, new RecordChange.Configure(all, ttl, Optional.of(over)));
  }

  private EtcdAgent electedLeader() {
    return world.hosts().stream()
        .filter(host::reaches)
        .flatMap(it -> it.agent instanceof EtcdAgent other ? Stream.of(other) : Stream.empty())
        .filter(it -> it.own.hasLeft() && it.leads() && !it.paused())
        .findFirst()
        .orElse(this);
  }

  void decided(long id, ElectionEffect.Verdict verdict) {
    world.referee.decided(id, verdict);
    supervisor().decided(id, verdict);
  }

  @Override
  public void release(NodeEffect.ReleaseLease it) {
    ask(
        now ->
            new EtcdInput.GiveUp(
                now, it.successor(), it.walEnd(), it.failure().or(it::plannedReason)),
        now ->
            new ElectionInput.StepDown(
                now,
                it.successor(),
                it.walEnd(),
                it.failure(),
                it.plannedReason(),
                it.stopTook(),
                Duration.ZERO));
  }

  @Override
  public void resign() {
    ask(EtcdInput.Resign::new, ElectionInput.Resign::new);
  }

  @Override
  public void force(String reason, boolean fetches) {
    ask(
        now -> new EtcdInput.Force(now, fetches),
        now -> new ElectionInput.Force(now, reason, fetches));
  }

  private void ask(
      Function<Duration, EtcdInput> ofEtcd, Function<Duration, ElectionInput> ofElection) {
    if (own.hasLeft()) {
      own.elect(ofElection.apply(host.now()));
    } else {
      handle(ofEtcd);
    }
  }

  @Override
  public void publish(MemberStatus status) {
    if (own.isBeside()) {
      gossip().publish(status);
    }
    if (!state.ownStatus().equals(Optional.of(status))) {
      later(0, () -> handle(now -> new EtcdInput.Announce(now, status)));
    }
  }

  void handle(Function<Duration, EtcdInput> made) {
    if (own.hasLeft() || !isUp()) {
      return;
    }
    var input = made.apply(host.now());
    var before = state;
    var step = rules.step(machine, before, input);
    state = step.state();
    world.markReader.read(host, before, input, state);
    state.memory().map(EtcdMemory::keys).ifPresent(this::read);
    step.effects().forEach(calls::perform);
    var view = machine.electionView(state, input.now());
    if (world.leaves) {
      if (EtcdMachine.concernsLeaving(before, state, own.isBeside())) {
        own.take(new LeavingInput.EtcdStateChanged(input.now(), state));
      }
      own.take(new LeavingInput.EtcdViewChanged(input.now(), view));
    } else {
      supervisor().show(view);
    }
    machine
        .failoverRequest(state, input.now())
        .filter(it -> it.modified() != handledRevision)
        .ifPresent(this::switchOver);
  }

  private void read(EtcdKeys keys) {
    if (!keys.members().equals(heard)) {
      heard = keys.members();
      var members = new TreeMap<NodeId, MemberStatus>();
      heard.forEach((node, key) -> members.put(node, key.status()));
      supervisor().heard(members);
    }
    var old = machine.timing();
    var ttl = keys.config().value().flatMap(EtcdWorld::ttl).orElse(old.ttl());
    if (!ttl.equals(old.ttl())) {
      world.marks.reached(EtcdMark.TTL_CHANGED);
      machine =
          machine(new EtcdTiming(ttl, old.loopWait(), old.drift(), old.mode(), old.raceBackoff()));
    }
  }

  private void switchOver(Entry<FailoverKey> wish) {
    handledRevision = wish.modified();
    supervisor()
        .switchOver(
            wish.value().orElseThrow().request(),
            answer -> {
              if (answer.result() == OperatorAnswer.Result.NOT_POSSIBLE) {
                world.marks.reached(EtcdMark.WISH_REFUSED);
              }
              later(
                  0, () -> handle(now -> new EtcdInput.FailoverRequestEnded(now, wish.modified())));
            });
  }
}
