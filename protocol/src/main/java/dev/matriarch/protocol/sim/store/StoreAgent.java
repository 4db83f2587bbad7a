package dev.matriarch.protocol.sim.store;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sim.mark.StoreMark;
import dev.matriarch.protocol.sim.store.leaving.OwnElection;
import dev.matriarch.protocol.sim.store.mutation.Mutant;
import dev.matriarch.protocol.store.StoreMachine;
import dev.matriarch.protocol.store.StoreTiming;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreLease;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.leaving.Attempt;
import dev.matriarch.protocol.store.leaving.LeavingInput;
import dev.matriarch.protocol.store.leaving.LeavingMachine;
import dev.matriarch.protocol.store.leaving.LeavingState;
import dev.matriarch.protocol.store.leaving.LeavingStep;
import dev.matriarch.protocol.store.state.FailsafeAnswer;
import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreInput;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The shell of the machine on one host. */
final class StoreAgent extends StoreMember {
  private static final long ASK_US = 1_000_000;

  private final Mutant rules;
  private StoreSupervisor supervisor;
  private StoreMachine machine;
  StoreState state = StoreState.started();
  private final OwnElection own;
  private Optional<Outlook> lastOutlook = Optional.empty();

  private record Outlook(Duration now, ElectionView view) {}

  StoreAgent(StoreHost host) {
    super(host);
    rules = new Mutant(world.off);
    machine = machine(rules.timing(world.setup.timing()));
    supervisor = new StoreSupervisor(host, this);
    own = new OwnElection(host.id, world.setup.timing().drift(), new Beside());
  }

  private StoreMachine machine(StoreTiming timing) {
    return new StoreMachine(
        host.id, timing, new BootstrapConfig(timing.ttl().toMillis(), world.founding()));
  }

  @Override
  void start() {
    begins();
    become(StoreState.started());
    supervisor = new StoreSupervisor(host, this);
    world.trace.note(host.id, () -> "the agent starts");
    own.begins();
    turn();
  }

  private void turn() {
    handle(StoreInput.Tick::new);
    own.tick();
    supervisor.look();
    later(world.dice.between(80_000, 200_000), this::turn);
  }

  @Override
  void rang() {
    later(0, () -> handle(StoreInput.Rang::new));
  }

  @Override
  PeerAnswer answer() {
    return new PeerAnswer(
        host.server.phase == Server.Phase.PRIMARY || host.server.phase == Server.Phase.PROMOTING,
        machine.couldLead(state, host.now()),
        state.local().position(),
        Tags.NONE,
        state.local().replication().fencedFor().isPresent(),
        state.local().systemIdentifier());
  }

  @Override
  boolean isRival() {
    return machine.isRival(state);
  }

  @Override
  boolean agrees() {
    var agrees = machine.failsafeAnswer(state) == FailsafeAnswer.ACCEPTED;
    if (agrees) {
      handle(StoreInput.HeardLeader::new);
    }
    return agrees;
  }

  @Override
  boolean knowsPause() {
    return state.memory().map(StoreMemory::keys).filter(StoreWorld::isPaused).isPresent();
  }

  @Override
  boolean leads() {
    return isUp() && view() instanceof LeaseView.Mine;
  }

  LeaseView view() {
    return outlook().map(ElectionView::lease).orElseGet(LeaseView.Loading::new);
  }

  /** What the rest of the agent goes by; empty: nothing is known yet. */
  Optional<ElectionView> outlook() {
    return own.isBeside() ? own.view() : Optional.of(storeOutlook());
  }

  /** Asked for many times in one instant; computing it each time took a fifth of a run. */
  private ElectionView storeOutlook() {
    var now = host.now();
    var shown =
        lastOutlook
            .filter(it -> it.now().equals(now))
            .orElseGet(() -> new Outlook(now, machine.outlook(state, now)));
    lastOutlook = Optional.of(shown);
    return shown.view();
  }

  private void become(StoreState next) {
    state = next;
    lastOutlook = Optional.empty();
  }

  OwnElection own() {
    return own;
  }

  StoreMachine machine() {
    return machine;
  }

  /** A change of the settings that can be found again; returns its number. */
  long change(Map<String, Object> config, Map<String, Object> over) {
    var id = world.nextId();
    var all = new HashMap<>(config);
    all.put(StoreWorld.nameOf(id), true);
    var ttl = StoreWorld.ttl(all).orElse(machine.timing().ttl()).toMillis();
    propose(id, new RecordChange.Configure(all, ttl, Optional.of(over)));
    return id;
  }

  long propose(RecordChange change) {
    var id = world.nextId();
    propose(id, change);
    return id;
  }

  private void propose(long id, RecordChange change) {
    world.referee.asked(id, change);
    later(
        0,
        () -> {
          if (own.hasLeft()) {
            var leader = elected();
            leader.own.elect(new ElectionInput.Propose(leader.host.now(), id, change));
          } else {
            handle(now -> new StoreInput.Propose(now, id, change));
          }
        });
  }

  /** Whom the others forward operators to. */
  private StoreAgent elected() {
    return world.hosts().stream()
        .filter(host::hears)
        .map(it -> it.agent)
        .flatMap(it -> it instanceof StoreAgent other ? Stream.of(other) : Stream.empty())
        .filter(it -> it.own.hasLeft() && it.leads() && !it.paused())
        .findFirst()
        .orElse(this);
  }

  void handle(Function<Duration, StoreInput> made) {
    var input = made.apply(host.now());
    if (input instanceof StoreInput.LocalChanged(var now, var local)) {
      own.take(new LeavingInput.LocalChanged(now, local));
    }
    if (own.hasLeft()) {
      elect(input);
      return;
    }
    var before = state;
    var step = rules.step(machine, before, input);
    become(step.state());
    world.observed(host, before, input, state);
    if (before.role().getClass() != state.role().getClass()
        || until(before).isZero() != until(state).isZero()) {
      lookSoon();
    }
    state.memory().map(StoreMemory::keys).ifPresent(this::adopt);
    step.effects().forEach(this::perform);
    if (world.leaves) {
      own.take(new LeavingInput.Knew(host.now(), state));
      own.take(new LeavingInput.StoreSays(host.now(), storeOutlook()));
    }
  }

  /** What the rest of the agent has for whoever decides on leadership. */
  private void elect(StoreInput input) {
    switch (input) {
      case StoreInput.GiveUp(var now, var successor, var upTo) ->
          own.elect(
              new ElectionInput.GiveUp(
                  now,
                  successor,
                  upTo,
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty(),
                  Duration.ZERO));
      case StoreInput.Resign(var now) -> own.elect(new ElectionInput.Resign(now));
      case StoreInput.Force(var now) -> own.elect(new ElectionInput.Force(now, "an operator"));
      default -> {}
    }
  }

  /** The own election beside the store. */
  private final class Beside implements OwnElection.Surroundings {
    @Override
    public Duration now() {
      return host.now();
    }

    @Override
    public Duration jitter() {
      return Duration.ofNanos(world.dice.between(0, 150_000) * 1_000);
    }

    @Override
    public long nextId() {
      return world.nextId();
    }

    @Override
    public void write(StoreWrite write) {
      world.service.write(host, StoreAgent.this, write, _ -> handle(StoreInput.Rang::new));
    }

    @Override
    public void send(NodeId to, ElectionMessage message) {
      var other = world.host(to).orElseThrow();
      world.time.after(
          world.dice.between(100, 5_000),
          () -> {
            if ((host == other || host.hears(other))
                && other.agent instanceof StoreAgent its
                && its.isUp()) {
              its.later(0, () -> its.own.hears(message));
            }
          });
    }

    @Override
    public void decided(long id, ElectionEffect.Verdict verdict) {
      world.referee.decided(id, verdict);
    }

    @Override
    public void beginsAnew(String because) {
      world.trace.note(host.id, () -> "begins a new life: " + because);
      world.marks.reached(own.isBeside() ? StoreMark.INVITED_TO_ELECT : StoreMark.STORE_NOT_LEFT);
      restart(world.dice.between(100_000, 1_500_000));
    }

    @Override
    public void left() {
      world.trace.note(host.id, () -> "has left the store");
      world.marks.reached(StoreMark.LEFT_THE_STORE);
      become(StoreState.started());
    }

    @Override
    public LeavingStep step(LeavingMachine leaving, LeavingState before, LeavingInput input) {
      return rules.step(leaving, before, input);
    }

    @Override
    public boolean hears(Attempt attempt, ElectionMessage message) {
      if (attempt.hears(message)) {
        return true;
      }
      world.marks.reached(StoreMark.VOTE_OF_ANOTHER_ATTEMPT);
      return rules.hearsAnotherAttempt();
    }
  }

  private static Duration until(StoreState state) {
    return state.role() instanceof StoreRole.Leading leading ? leading.until() : Duration.ZERO;
  }

  /** The policy is asked again at every news. */
  void lookSoon() {
    later(world.dice.between(100, 3_000), supervisor::look);
  }

  /** The length of the lease is among the cluster's settings. */
  private void adopt(StoreKeys keys) {
    var ttl = keys.config().value().flatMap(StoreWorld::ttl).orElse(machine.timing().ttl());
    if (!ttl.equals(machine.timing().ttl())) {
      world.marks.reached(StoreMark.TTL_CHANGED);
      var old = machine.timing();
      lastOutlook = Optional.empty();
      machine =
          machine(new StoreTiming(ttl, old.loopWait(), old.drift(), old.mode(), old.raceBackoff()));
    }
  }

  private void perform(StoreEffect effect) {
    switch (effect) {
      case StoreEffect.Read() ->
          world.service.read(
              host,
              this,
              keys ->
                  handle(now ->
                      keys.<StoreInput>map(it -> new StoreInput.HasRead(now, it))
                          .orElseGet(() -> silent(now, StoreCall.READ))));
      case StoreEffect.Confirm() ->
          world.service.read(
              host,
              this,
              keys ->
                  handle(now ->
                      keys.<StoreInput>map(it -> new StoreInput.Confirmed(now, it))
                          .orElseGet(() -> silent(now, StoreCall.LEASE))));
      case StoreEffect.Grant(var ttl) -> grant(ttl);
      case StoreEffect.Renew(var lease) -> renew(lease);
      case StoreEffect.Write(var call, var write) ->
          world.service.write(
              host,
              this,
              write,
              outcome -> handle(now -> new StoreInput.Written(now, call, outcome)));
      case StoreEffect.Ask(var apis) -> ask(apis.keySet());
      case StoreEffect.AskToGoOn(var apis) -> askToGoOn(apis.keySet());
      case StoreEffect.Decided(var id, var verdict) -> world.referee.decided(id, verdict);
    }
  }

  private static StoreInput silent(Duration now, StoreCall call) {
    return new StoreInput.Silent(now, call, "no answer");
  }

  private void grant(Duration ttl) {
    world.service.grant(
        host,
        this,
        ttl,
        answer ->
            handle(now ->
                answer
                    .map(it -> granted(now, ttl, it))
                    .orElseGet(() -> silent(now, StoreCall.LEASE))));
  }

  private static StoreInput granted(Duration now, Duration ttl, Optional<StoreLease> lease) {
    return lease
        .<StoreInput>map(it -> new StoreInput.Granted(now, ttl, it))
        .orElseGet(() -> new StoreInput.Written(now, StoreCall.LEASE, StoreService.FULL));
  }

  private void renew(long lease) {
    var sentAt = host.now();
    world.service.keepAlive(
        host,
        this,
        lease,
        machine.timing().ttl(),
        answer ->
            handle(now ->
                answer
                    .<StoreInput>map(it -> new StoreInput.Renewed(now, sentAt, it))
                    .orElseGet(() -> silent(now, StoreCall.LEASE))));
  }

  private void ask(Set<NodeId> nodes) {
    var answers = new HashMap<NodeId, PeerAnswer>();
    var asked = nodes.stream().map(world::host).flatMap(Optional::stream).toList();
    var needs = world.dice.between(1_000, 20_000);
    var lives = stillLives();
    world.time.after(
        needs,
        () -> {
          asked.stream()
              .filter(it -> host.hears(it) && it.agent.isUp() && !it.agent.paused())
              .forEach(it -> answers.put(it.id, it.agent.answer()));
          var waits = asked.stream().anyMatch(this::isSilent) ? ASK_US : needs;
          if (lives.getAsBoolean()) {
            later(waits, () -> answered(answers));
          }
        });
  }

  /** What is asked may come late, and the answer may be lost. */
  private void askToGoOn(Set<NodeId> nodes) {
    var sentAt = host.now();
    var agreed = new HashSet<NodeId>();
    for (var node : nodes) {
      var other = world.host(node).orElseThrow();
      var late = world.hostile && world.dice.hits(0.1);
      world.time.after(
          late ? world.dice.between(100_000, 4_000_000) : world.dice.between(500, 10_000),
          () -> {
            if (host.hears(other) && other.agent.isUp() && !other.agent.paused()) {
              if (other.agent.agrees()) {
                agreed.add(node);
              } else {
                world.marks.reached(StoreMark.FAILSAFE_REFUSED);
              }
            }
          });
    }
    later(
        world.dice.between(12_000, 2_000_000),
        () -> handle(now -> new StoreInput.Agreed(now, sentAt, agreed)));
  }

  /** Where only the agent is dead the host says so at once. */
  private boolean isSilent(StoreHost other) {
    return !host.hears(other) || other.agent.paused();
  }

  private void answered(Map<NodeId, PeerAnswer> answers) {
    handle(now -> new StoreInput.Answered(now, answers));
  }
}
