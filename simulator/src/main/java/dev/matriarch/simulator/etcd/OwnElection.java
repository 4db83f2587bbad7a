package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.leaving.Attempt;
import dev.matriarch.protocol.etcd.leaving.LeavingEffect;
import dev.matriarch.protocol.etcd.leaving.LeavingInput;
import dev.matriarch.protocol.etcd.leaving.LeavingMachine;
import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import dev.matriarch.protocol.etcd.leaving.LeavingState;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.simulator.etcd.mutation.Mutant;
import dev.matriarch.simulator.mark.EtcdMark;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/** One agent's machine for leaving etcd, and the built-in election that it runs for that. */
final class OwnElection {
  private final EtcdHost host;
  private final EtcdWorld world;
  private final EtcdAgent agent;
  private final Mutant rules;
  private final NodeId self;
  private final ElectionTiming timing;

  private final LeavingMachine machine;

  // On disk.
  private Optional<LeavingNote> note = Optional.empty();
  private Optional<VoterState> voter = Optional.empty();

  private LeavingState state;
  private Optional<ElectionMachine> election = Optional.empty();
  private Optional<ElectionState> electionState = Optional.empty();
  private Optional<ElectionView> shown = Optional.empty();

  OwnElection(EtcdHost host, EtcdAgent agent, Mutant rules) {
    this.host = host;
    this.agent = agent;
    this.rules = rules;
    world = host.cluster;
    self = host.id;
    var base = ElectionTiming.FAST;
    timing =
        new ElectionTiming(
            base.heartbeat(),
            base.suspicion(),
            base.raceBackoff(),
            base.rankStep(),
            base.roundTimeout(),
            Optional.empty(),
            world.conditions.drift());
    machine = new LeavingMachine(self);
    state = LeavingState.started(note, Duration.ZERO);
  }

  /** Called at each start of the agent. */
  void begins() {
    var now = host.now();
    state = LeavingState.started(note, now);
    shown = Optional.empty();
    election =
        note.map(it ->
            new ElectionMachine(
                self,
                new TreeSet<>(it.members().keySet()),
                timing,
                new BootstrapConfig(5_000, Map.of())));
    if (note.isPresent() && voter.isEmpty()) {
      var prefix = new Attempt(note.get().attempt()).prefix();
      var store = new StoreId(prefix + world.nextId());
      voter = Optional.of(VoterState.fresh(self, store, Incarnation.OF_MEMBER));
    }
    electionState = election.map(it -> it.booted(voter.orElseThrow(), now));
  }

  boolean hasLeft() {
    return state.hasLeft();
  }

  /** Whether this agent takes part in an attempt to leave etcd, or has left. */
  boolean isBeside() {
    return note.isPresent();
  }

  /** The leadership as the node machine sees it. */
  LeaseView view() {
    return shown.map(ElectionView::lease).orElseGet(LeaseView.Loading::new);
  }

  private Duration jitter() {
    return Duration.ofNanos(world.dice.between(0, 150_000) * 1_000);
  }

  void sendToAll(MemberStatus status) {
    world.hosts().stream()
        .filter(it -> it != host)
        .forEach(other -> send(other, it -> it.gossip().hear(status)));
  }

  private void send(EtcdHost other, Consumer<EtcdAgent> delivery) {
    world.time.after(
        world.dice.between(100, 5_000),
        () -> {
          if ((host == other || host.reaches(other)) && other.agent instanceof EtcdAgent its) {
            its.later(0, () -> delivery.accept(its));
          }
        });
  }

  void tick() {
    elect(new ElectionInput.Tick(host.now(), jitter()));
  }

  void hears(ElectionMessage message) {
    var beside = state.note().flatMap(LeavingNote::beside);
    if (beside.filter(it -> !it.accepts(message)).isPresent()) {
      world.marks.reached(EtcdMark.VOTE_OF_ANOTHER_ATTEMPT);
      if (!rules.hearsAnotherAttempt()) {
        return;
      }
    }
    elect(new ElectionInput.Received(host.now(), message, jitter()));
  }

  /** Passes an input to the built-in election, if that is running. */
  void elect(ElectionInput input) {
    if (electionState.isEmpty()) {
      return;
    }
    var step = election.orElseThrow().step(electionState.get(), input);
    step.save().ifPresent(it -> voter = Optional.of(it));
    electionState = Optional.of(step.state());
    for (var effect : step.effects()) {
      switch (effect) {
        case ElectionEffect.Send(var to, var message) ->
            send(world.host(to), it -> it.own().hears(message));
        case ElectionEffect.Decided(var id, var verdict) -> agent.decided(id, verdict);
      }
    }
    var now = host.now();
    take(new LeavingInput.ElectionViewChanged(now, election.orElseThrow().view(step.state(), now)));
  }

  void take(LeavingInput input) {
    var step = rules.step(machine, state, input);
    state = step.state();
    for (var effect : step.effects()) {
      switch (effect) {
        case LeavingEffect.Show(var view) -> {
          shown = Optional.of(view);
          agent.supervisor().show(view);
        }
        case LeavingEffect.Write(var write) ->
            world.service.write(host, agent, write, _ -> agent.handle(EtcdInput.WatchFired::new));
        case LeavingEffect.BootstrapWith(var bootstrap) ->
            election =
                election.map(
                    it -> new ElectionMachine(it.self(), it.members(), it.timing(), bootstrap));
        case LeavingEffect.ReportLocal(var local) ->
            elect(new ElectionInput.LocalChanged(host.now(), local));
        case LeavingEffect.Restart(var next, var because) -> {
          note = next;
          voter = Optional.empty();
          host.note(() -> "begins a new life: " + because);
          world.marks.reached(isBeside() ? EtcdMark.INVITED_TO_ELECT : EtcdMark.STORE_NOT_LEFT);
          host.restartAgent(world.dice.between(100_000, 1_500_000));
        }
        case LeavingEffect.Leave(var next) -> {
          note = Optional.of(next);
          host.note(() -> "has left the store");
          world.marks.reached(EtcdMark.LEFT_THE_STORE);
          agent.state = EtcdMachineState.started();
        }
        case LeavingEffect.Log _ -> {}
      }
    }
  }
}
