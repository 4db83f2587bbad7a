package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.SaveQueue;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.FencedVoters;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.lifecycle.state.heard.HeardElection;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.MutantRules;
import dev.matriarch.simulator.mutation.MutantState;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Gossip;
import dev.matriarch.simulator.world.Leadership;
import dev.matriarch.simulator.world.Supervisor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Function;

/** An agent that runs the election machine. It may hang, and crash at any point of a step. */
final class ElectionAgent extends Program implements Leadership {
  enum CrashPoint {
    BEFORE_SAVE,
    AFTER_SAVE,
    AMID_EFFECTS
  }

  private static final long TICK_US = 30_000;
  private static final long RETRY_US = 200_000;

  /** The check costs as much as two steps. */
  private static final int IDLE_CHECK_EVERY = 23;

  private final ElectionHost host;
  private final ElectionWorld world;
  private MutantRules rules;
  private SortedSet<NodeId> members;
  private final Probes probes;
  ElectionState state;
  Optional<CrashPoint> crashAt = Optional.empty();
  private long restartAfterUs;
  private long idleTicks;
  private long steps;

  private SaveQueue saves;
  private FencedVoters fenced = FencedVoters.NONE;

  /** The referee sees a step once it is released: one list for each batch of {@link #saves}. */
  private final Deque<List<Runnable>> unobserved = new ArrayDeque<>();

  /** What each start of the agent creates anew. */
  private record Parts(Supervisor supervisor, Gossip gossip, SyncDriver driver) {}

  private Optional<Parts> parts = Optional.empty();
  private ElectionView shown = HeardElection.NOTHING.view();

  ElectionAgent(ElectionHost host) {
    super(host.cluster.time);
    this.host = host;
    world = host.cluster;
    members = world.members();
    rules = world.rulesOf(host.id, members);
    probes = new Probes(host);
    saves = SaveQueue.of(host.disk, world.setup.saveStallsAfter());
    state = rules.booted(host.disk, host.now());
  }

  @Override
  public void start() {
    begins();
    if (isSaving() && host.disk.fenced() && shown.orders().fenceFor().isEmpty()) {
      world.marks.reached(Mark.END_OF_FENCE_LOST);
    }
    crashAt = Optional.empty();
    saves = SaveQueue.of(host.disk, saves.stallsAfter());
    fenced = FencedVoters.NONE;
    unobserved.clear();
    world.memberChanges.agentStarts(host.id);
    state = rules.booted(host.disk, host.now());
    var gossip =
        new Gossip(
            host,
            status -> world.network.sendToAll(host.id, status),
            heard -> supervisor().heard(heard));
    parts =
        Optional.of(
            new Parts(new Supervisor(host, this, world.members()), gossip, new SyncDriver(host)));
    world.trace.step(host.id, () -> "agent starts");
    show(rules.view(state, host.now()));
    tick();
  }

  Supervisor supervisor() {
    return parts.orElseThrow().supervisor();
  }

  /** The synchronous sets that the record may have soon. */
  Set<SyncSet> changingSets() {
    var sets = new HashSet<SyncSet>();
    parts.ifPresent(it -> {
      sets.addAll(it.driver().changing());
      it.supervisor()
          .node()
          .sync()
          .proposal()
          .flatMap(SyncProgress.Proposal::set)
          .ifPresent(sets::add);
    });
    host.postgres
        .primaryOn()
        .flatMap(_ -> host.postgres.replication.inForce.goal().waitsFor())
        .ifPresent(sets::add);
    return sets;
  }

  /**
   * Steps down for any member, even one that a switchover would reject. The voter keeps running,
   * unless a pause lets the supervisor exit with the lease: no agent passes that to a new one.
   */
  void stepDown(Optional<NodeId> successor) {
    var old = parts.orElseThrow();
    old.supervisor()
        .stop(
            it -> {
              var end = it.walEnd().or(() -> host.postgres.wal.map(Wal::position));
              return new NodeEffect.ReleaseLease(
                  successor, end, it.failure(), it.plannedReason(), it.stopTook());
            },
            () -> {
              var last = old.supervisor().node();
              if (last.isLeftToOperator() && last.postgres().primary().isPresent()) {
                host.restartAgent(1_000);
                return;
              }
              var next = new Supervisor(host, this, world.members());
              parts = Optional.of(new Parts(next, old.gossip(), old.driver()));
              next.show(shown);
              next.heard(old.supervisor().node().members().all());
            });
  }

  /** It crashes in its next step that has an effect, and restarts after {@code restartUs}. */
  void crashSoon(CrashPoint point, long restartUs) {
    crashAt = Optional.of(point);
    restartAfterUs = restartUs;
  }

  void receive(ElectionMessage message) {
    later(0, () -> handle(now -> new ElectionInput.Received(now, message, jitter())));
  }

  void receive(MemberStatus status) {
    later(0, () -> parts.orElseThrow().gossip().hear(status));
  }

  /** Submits a change of the record, and returns the ID of the request. */
  long ask(RecordChange change) {
    var id = world.nextId();
    later(0, () -> handle(now -> new ElectionInput.Propose(now, id, change)));
    return id;
  }

  @Override
  public long propose(RecordChange change) {
    return ask(change);
  }

  @Override
  public void report(LocalPostgres local) {
    handle(now -> new ElectionInput.LocalChanged(now, local));
  }

  @Override
  public void release(NodeEffect.ReleaseLease it) {
    handle(now ->
        new ElectionInput.StepDown(
            now,
            it.successor(),
            it.walEnd(),
            it.failure(),
            it.plannedReason(),
            it.stopTook(),
            jitter()));
  }

  @Override
  public void resign() {
    handle(ElectionInput.Resign::new);
  }

  @Override
  public void force(String reason, boolean fetches) {
    handle(now ->
        new ElectionInput.Force(
            now, reason, fetches && world.mutation != Mutation.FORCED_WITHOUT_FETCH));
  }

  @Override
  public void publish(MemberStatus status) {
    parts.orElseThrow().gossip().publish(status);
  }

  @Override
  public Optional<SyncState> scriptedSync() {
    return parts.flatMap(it -> it.driver().state());
  }

  boolean isSaving() {
    return saves.writing().isPresent();
  }

  LeaseView view() {
    return isSaving() ? shown.lease() : rules.leaseView(state, host.now());
  }

  private Duration jitter() {
    return world.dice.stream("jitter").stream(host.id.value())
        .jitter(host.id, world.setup.timing().rankStep());
  }

  private void tick() {
    if (!paused()) {
      handle(now -> new ElectionInput.Tick(now, jitter()));
      probes.tick();
    }
    if (isUp()) {
      unlessRestarted(TICK_US, this::tick);
    }
  }

  void handle(Function<Duration, ElectionInput> made) {
    var input = made.apply(host.now());
    var step = rules.step(state.withSaveTime(saves.saveTime(input.now())), input);
    fenced = fenced.seen(input);
    var before = origin(step);
    world.referee.decides(before, step);
    world.memberChanges.stepped(before, step.state());
    if (crashAt.isPresent() && (step.save().isPresent() || !step.effects().isEmpty())) {
      crashIn(step, before, input);
      return;
    }
    state = step.state();
    if (++steps % IDLE_CHECK_EVERY == 0) {
      rules.checkIdleTime(state, input.now());
    }
    // An idle tick rarely changes the view, and the supervisor hears of it late anyway.
    var keepsView =
        input instanceof ElectionInput.Tick
            && step.effects().isEmpty()
            && step.save().isEmpty()
            && !isSaving()
            && before.role().equals(state.role())
            && ++idleTicks % 3 != 0;
    var output =
        saves.stepped(step, shown, keepsView ? shown : rules.view(state, input.now()), input.now());
    if (output.write().isPresent()
        || (output.queue().waiting().isPresent() && saves.waiting().isEmpty())) {
      unobserved.addLast(new ArrayList<>());
    }
    if (!output.queue().holdsBack(input.now())) {
      world.observed(host, before, input, step);
    } else {
      unobserved.getLast().add(() -> world.observed(host, before, input, step));
    }
    if (!keepsView) {
      carryOut(output);
    }
  }

  /**
   * The state before a step. After a late answer, the referee checks the round that it completed.
   */
  private ElectionState origin(ElectionStep step) {
    var after = step.state();
    var timedOut = state.lateRound();
    if (timedOut.isEmpty()
        || isElectedOrProposing(state)
        || state.role() instanceof ElectionRole.Preparing
        || !isElectedOrProposing(after)
        || after.highestTerm() != state.highestTerm()) {
      return state;
    }
    world.marks.reached(Mark.LATE_ANSWER_COUNTED);
    return MutantState.with(state, state.voter(), timedOut.get());
  }

  private static boolean isElectedOrProposing(ElectionState state) {
    return state.role() instanceof ElectionRole.Accepting
        || state.role() instanceof ElectionRole.Leading;
  }

  private void carryOut(SaveQueue.Output output) {
    saves = output.queue();
    output.effects().forEach(this::perform);
    if (output.write().isPresent() && host.saveUs == 0 && !host.diskFails) {
      endSave();
    } else {
      output.write().ifPresent(_ -> later(host.saveUs, this::endSave));
      show(output.view());
    }
  }

  private void endSave() {
    if (host.diskFails) {
      world.marks.reached(Mark.DISK_FAILED);
      later(RETRY_US, this::endSave);
      return;
    }
    var output = saves.saved(host.now());
    saves = output.queue();
    store(saves.durable());
    unobserved.removeFirst().forEach(Runnable::run);
    if (isSaving() && !saves.holdsBack(host.now())) {
      unobserved.getFirst().forEach(Runnable::run);
      unobserved.getFirst().clear();
    }
    carryOut(output);
  }

  private void show(ElectionView view) {
    shown = view;
    var known = world.memberChanges.shown(host.id, view.lease());
    if (!known.equals(members)) {
      members = known;
      rules = world.rulesOf(host.id, members);
    }
    supervisor().show(view.with(fenced));
  }

  private void crashIn(ElectionStep step, ElectionState before, ElectionInput input) {
    var point = crashAt.orElseThrow();
    world.trace.step(host.id, () -> "agent crashes " + point + " of " + input);
    if (isSaving()) {
      // A write that is under way, or has failed, may have reached the disk.
      saves
          .writing()
          .filter(_ -> point != CrashPoint.BEFORE_SAVE)
          .ifPresent(it -> store(it.voter()));
    }
    switch (isSaving() ? CrashPoint.BEFORE_SAVE : point) {
      case BEFORE_SAVE -> step.save().ifPresent(_ -> world.marks.reached(Mark.CRASHED_UNSAVED));
      case AFTER_SAVE -> step.save().ifPresent(this::store);
      case AMID_EFFECTS -> {
        step.save().ifPresent(this::store);
        world.observed(host, before, input, step);
        step.effects()
            .subList(0, (int) world.dice.between(0, step.effects().size()))
            .forEach(this::perform);
      }
    }
    host.restartAgent(restartAfterUs);
  }

  private void store(VoterState voter) {
    host.disk = voter;
    world.referee.stored(host, voter);
  }

  private void perform(ElectionEffect effect) {
    switch (effect) {
      case ElectionEffect.Send(var to, var message) -> world.network.send(host.id, to, message);
      case ElectionEffect.Decided(var id, var verdict) -> {
        world.referee.decided(host, id, verdict);
        supervisor().decided(id, verdict);
      }
    }
  }
}
