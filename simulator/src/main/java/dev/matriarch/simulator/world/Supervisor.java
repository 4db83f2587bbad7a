package dev.matriarch.simulator.world;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.NodeStep;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.NodeMutant;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Runs the agent's {@link NodeMachine} on a simulated host, and decides nothing itself. */
public final class Supervisor {

  private final Host host;
  private final World<?> world;
  private final Program agent;
  private final Leadership leadership;
  private final Mailbox toElection;
  private final Mailbox fromElection;
  private final GuardianLink guardian;
  private final Probe probe;
  private final TestConnections connections;
  private final StatusReport status;
  private final Operations operations;
  private final SyncSettingWork sync;
  private final Optional<AddressKeeper> address;
  private final Optional<PoolerLoop> pooler;
  private final Map<Long, Consumer<OperatorAnswer>> replies = new HashMap<>();

  /** Inputs that arrived while this supervisor hung before writing to the guardian. */
  private final Deque<Function<Duration, NodeInput>> backlog = new ArrayDeque<>();

  private boolean hangs;
  private boolean stopped;
  private boolean isOverruled;
  private NodeState node;
  private Optional<ElectionView> shown = Optional.empty();
  private Decision last = new Decision.Stay("");
  private long pollAtUs = Long.MAX_VALUE;
  private long syncChange;
  private long upgradeChange;
  private final Map<Long, RecordChange.Replace> replacements = new HashMap<>();
  private Runnable afterStop = () -> {};
  private UnaryOperator<NodeEffect.ReleaseLease> release = UnaryOperator.identity();

  public Supervisor(Host host, Leadership leadership, Set<NodeId> members) {
    this.host = host;
    this.leadership = leadership;
    world = host.world;
    agent = host.agent();
    toElection = new Mailbox(host);
    fromElection = new Mailbox(host);
    address = world.clients.keeper(host);
    node =
        world.machine.started(
            new LocalMember(
                host.id,
                host.witness,
                members,
                world.bootstrapConfig(),
                address.isPresent(),
                world.pinnedData));
    guardian = new GuardianLink(host, node.dynamic().ttl());
    probe = new Probe(host, this);
    connections = new TestConnections(host, this);
    status = new StatusReport(host, probe);
    operations = new Operations(host, this, guardian);
    sync = new SyncSettingWork(host, this);
    host.postgres.onExit =
        () -> {
          var byGuardian = guardian.exited();
          later(
              world.dice.between(100, 3_000),
              now -> new NodeInput.PostmasterExited(now, byGuardian));
        };
    host.converted
        .upgrade()
        .ifPresent(it ->
            node = world.machine.step(node, new NodeInput.UpgradePrepared(host.now(), it)).state());
    later(0, NodeInput.Poll::new);
    pooler = world.clients.attach(host, this);
  }

  boolean hasStopped() {
    return stopped;
  }

  public NodeState node() {
    return node;
  }

  Optional<ArchiveBacklog> archiveBacklog() {
    return status.archiveBacklog();
  }

  /** What the requests of an operator are checked against. */
  public NodeView view() {
    return status.view(node);
  }

  public void show(ElectionView whole) {
    // Each change costs a step, so a run without a virtual IP is spared those of its lease.
    var view = address.isPresent() ? whole : whole.withAddressUntil(Optional.empty());
    if (!shown.equals(Optional.of(view))) {
      shown = Optional.of(view);
      fromElection.send(() -> take(now -> new NodeInput.Leadership(now, view)));
    }
  }

  public void heard(SortedMap<NodeId, MemberStatus> members) {
    fromElection.send(() -> take(now -> new NodeInput.MembersHeard(now, members)));
  }

  public void decided(long change, ElectionEffect.Verdict verdict) {
    if (change == syncChange) {
      fromElection.send(() -> take(now -> new NodeInput.SyncSetDecided(now, verdict)));
    } else if (change == upgradeChange) {
      // As in the agent, this is not ordered with the updates of the leadership.
      later(world.delayUs(3_000, 0.03, 200_000), now -> new NodeInput.UpgradeDecided(now, verdict));
    } else if (replacements.containsKey(change)) {
      var decided = Objects.requireNonNull(replacements.remove(change));
      later(
          world.delayUs(3_000, 0.03, 200_000),
          now -> new NodeInput.ProposalDecided(now, decided, verdict));
    }
  }

  public void switchOver(SwitchoverRequest request, Consumer<OperatorAnswer> reply) {
    var id = expect(reply);
    later(0, now -> new NodeInput.SwitchoverAsked(now, id, request, false, Duration.ofSeconds(1)));
  }

  public void restartPostgres(Consumer<OperatorAnswer> reply) {
    if (node.restart().isEmpty()) {
      var id = expect(reply);
      later(0, now -> new NodeInput.RestartAsked(now, id, Duration.ofSeconds(10)));
    }
  }

  public void ask(Action.NodeRequest request, Consumer<OperatorAnswer> reply) {
    var id = expect(reply);
    later(0, now -> request.at(now, id));
  }

  private long expect(Consumer<OperatorAnswer> reply) {
    var id = world.nextId();
    replies.put(id, reply);
    return id;
  }

  /**
   * Shuts this supervisor down cleanly.
   *
   * @param change alters a leader's release message, to test the election with ones that no agent
   *     sends
   */
  public void stop(UnaryOperator<NodeEffect.ReleaseLease> change, Runnable then) {
    release = change;
    afterStop = then;
    later(0, NodeInput.StopAsked::new);
  }

  public void later(long delayUs, Function<Duration, NodeInput> input) {
    agent.later(delayUs, () -> take(input));
  }

  void take(Function<Duration, NodeInput> input) {
    if (hangs) {
      backlog.add(input);
    } else if (!stopped) {
      var machine = NodeMutant.machine(world.mutation, world.machine, node);
      perform(machine.step(node, input.apply(host.now())));
    }
  }

  /** The machine's own rules would cancel an arbitrary promotion, so they wait for its end. */
  private void decide() {
    isOverruled &= !node.work().isIdle();
    if (world.arbitrary.areProposed() && !hangs && !stopped) {
      var input = new NodeInput.Decide(host.now(), readings());
      var step = world.arbitrary.step(host, node, input, leadership.scriptedSync().isEmpty());
      if (step.isPresent()) {
        isOverruled |= step.get().state().work().busy().filter(Operation::makesPrimary).isPresent();
        perform(step.get());
      }
    }
    if (!isOverruled) {
      take(now -> new NodeInput.Decide(now, readings()));
    }
  }

  private void perform(NodeStep step) {
    node = step.state();
    pooler.ifPresent(it -> it.look(node));
    step.effects().forEach(this::perform);
  }

  private void perform(NodeEffect effect) {
    switch (effect) {
      case NodeEffect.PrepareDecision(var order) -> tellGuardian(order, this::decide);
      case NodeEffect.Renewed(var order) -> tellGuardian(order, () -> {});
      case NodeEffect.Observe(var epoch) -> probe.observe(epoch);
      case NodeEffect.Decided(var decision, _) -> note(decision);
      case NodeEffect.Publish(_, var pollIn) -> {
        status.due(node).ifPresent(leadership::publish);
        world.slots.keep(host, node);
        world.archive.keep(host, node);
        connections.look(node);
        AheadWatch.look(host, node);
        pollWithin(pollIn);
      }
      case NodeEffect.Answer(var id, var answer) -> {
        var reply = replies.remove(id);
        Violation.require(reply != null, () -> host.id + " answers a request twice: " + answer);
        Objects.requireNonNull(reply).accept(answer);
      }
      case NodeEffect.Stopped _ -> {
        stopped = true;
        toElection.send(afterStop);
      }
      case NodeEffect.Log(_, var text) -> {
        host.note(() -> text);
        if (text.startsWith(SafetyGate.REFUSED)) {
          throw new IllegalStateException(host.id + ": " + text);
        }
      }
      case NodeEffect.OnElection request -> tell(request);
      case NodeEffect.OnOperation operation -> {
        if (world.mutation == Mutation.RELEASED_BEFORE_STOPPED
            && operation instanceof NodeEffect.BeginStop
            && node.holdsLease()) {
          NodeMutant.releaseAtOnce(node).forEach(this::tell);
        }
        operations.perform(operation);
      }
      case NodeEffect.OnSync change -> {
        if (leadership.scriptedSync().isEmpty()) {
          sync.perform(change);
        }
      }
      case NodeEffect.OnAddress order -> address.ifPresent(it -> it.perform(order, this));
      case NodeEffect.OnWrites check -> probe.perform(check);
      case NodeEffect.SwapData swap ->
          host.siblings.swap(swap, it -> later(0, now -> new NodeInput.SwapEnded(now, it)));
      case NodeEffect.AdoptUpgrade() -> settle(host.converted::adopt);
      case NodeEffect.DiscardUpgrade() -> settle(host.converted::discard);
    }
  }

  private void settle(Runnable work) {
    agent.later(
        world.dice.between(1_000, 100_000),
        () -> {
          if (!stopped) {
            work.run();
            later(world.dice.between(0, 20_000), NodeInput.UpgradeSettled::new);
          }
        });
  }

  private void tellGuardian(GuardianRules.Order order, Runnable then) {
    var line = guardian.line(order, node);
    var isLate =
        order instanceof GuardianRules.Order.StopBefore
            && world.injectsFaults
            && world.dice.hits(world.conditions.lateGuardianOrders() / 5);
    if (!isLate) {
      line.run();
      then.run();
      return;
    }
    world.marks.reached(Mark.LINE_WAS_LATE);
    hangs = true;
    var forUs = world.dice.between(1_000, 1_500_000);
    if (world.mutation == Mutation.GUARDIAN_TOLD_WHAT_REMAINS) {
      agent.pause(forUs); // otherwise the election renews the lease meanwhile
    }
    agent.later(
        forUs,
        () -> {
          hangs = false;
          line.run();
          then.run();
          while (!hangs && !backlog.isEmpty()) {
            take(backlog.remove());
          }
        });
  }

  private HostObservations readings() {
    var setting =
        leadership
            .scriptedSync()
            .map(it -> new HostObservations.Sync(it, true, true, List.of()))
            .orElseGet(sync::read);
    return new HostObservations(
        guardian.read(),
        setting,
        host.tags(),
        true,
        Optional.empty(),
        host.duties,
        host.archivedTimeline,
        Optional.empty());
  }

  private void note(Decision decision) {
    if (!decision.equals(last)) {
      last = decision;
      if (decision instanceof Decision.Stay) {
        world.trace.step(host.id, decision::text);
      } else {
        host.note(() -> decision.text(host.id.value()));
      }
    }
  }

  private void tell(NodeEffect.OnElection request) {
    switch (request) {
      case NodeEffect.Report(var local) -> {
        if (local.replication().fencedFor().isPresent()
            && host.postgres.replication.upstream.isPresent()
            && host.tags().isPassive()) {
          world.marks.reached(Mark.PROMISED_WITHOUT_A_FENCE);
        }
        var told = NodeMutant.report(world.mutation, node, local);
        toElection.send(() -> leadership.report(told));
      }
      case NodeEffect.Identify(var change) -> toElection.send(() -> leadership.propose(change));
      case NodeEffect.RecordFork(var timeline, _) ->
          probe.fork(timeline).ifPresent(it -> toElection.send(() -> leadership.propose(it)));
      case NodeEffect.ChangeSyncSet(var change) -> {
        if (node.postgres().standby().isPresent()
            && (node.dynamic().synchronous().mode() != SyncMode.OFF
                || world.mutation == Mutation.DEMOTED_WITHOUT_WAITING)) {
          StandbyDrill.requireCopies(host, node.syncSet().orElseThrow());
        }
        toElection.send(() -> syncChange = leadership.propose(change));
      }
      case NodeEffect.ProposeUpgrade(var change) -> {
        toElection.send(() -> upgradeChange = leadership.propose(change));
        if (world.mutation == Mutation.ADOPTED_BEFORE_CHOSEN) {
          later(
              0,
              now ->
                  new NodeInput.UpgradeDecided(
                      now, new ElectionEffect.Verdict.Chosen(Version.NONE)));
        }
      }
      case NodeEffect.ReleaseLease made -> {
        made.failure().ifPresent(_ -> world.marks.reached(Mark.LEFT_UNABLE_TO_COMMIT));
        var sent = release.apply(made);
        toElection.send(() -> leadership.release(sent));
      }
      case NodeEffect.ProposeReplacement(var change) ->
          toElection.send(() -> replacements.put(leadership.propose(change), change));
      case NodeEffect.Resign() -> toElection.send(leadership::resign);
      case NodeEffect.ForceElection(var reason, var fetches) ->
          toElection.send(() -> leadership.force(reason, fetches));
    }
  }

  private void pollWithin(Duration pollIn) {
    var delayUs = pollIn.toNanos() / 1000;
    var atUs = world.time.nowUs() + delayUs;
    if (atUs < pollAtUs) {
      pollAtUs = atUs;
      agent.later(
          delayUs,
          () -> {
            if (pollAtUs == atUs) {
              pollAtUs = Long.MAX_VALUE;
              take(NodeInput.Poll::new);
            }
          });
    }
  }
}
