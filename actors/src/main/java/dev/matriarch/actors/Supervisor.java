package dev.matriarch.actors;

import dev.matriarch.actors.journal.FailoverTracker;
import dev.matriarch.actors.journal.Journal;
import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.server.LocalServer;
import dev.matriarch.actors.server.StatusPublisher;
import dev.matriarch.actors.server.TurnTimer;
import dev.matriarch.actors.upkeep.JobReport;
import dev.matriarch.actors.upkeep.LoginWatch;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RestartPolicy;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs the {@link NodeMachine}: feeds it inputs, performs its effects, and writes the log. */
public final class Supervisor extends AbstractBehavior<Supervisor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

  /** The failover's duration is measured until the first standby streams. */
  private static final Duration POLL_DURING_FAILOVER = Duration.ofMillis(100);

  static final NodeMachine MACHINE =
      new NodeMachine(config -> DynamicSettingsReader.read(config).settings(), 1);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** The leadership or the election's orders have changed, or the lease was renewed. */
  record Leadership(ElectionView view) implements Command {}

  /** This node has won a failover; the lease is reported next. */
  record Won(Failover failover) implements Command {}

  record MembersChanged(Members.Heard heard) implements Command {}

  /** Stop PostgreSQL, release the lease, and answer. */
  public record Stop(ActorRef<Stopped> replyTo) implements Command {}

  /** The agent may exit. PostgreSQL {@code runsOn} if the cluster is paused. */
  public record Stopped(boolean runsOn) {}

  /** See {@link Node.IsIdle}. */
  record IsIdle(ActorRef<Boolean> replyTo) implements Command {}

  record Task(NodeTask task) implements Command {}

  /**
   * An operator's reinitialization. Only the supervisor knows whether another has just been
   * accepted.
   *
   * @param started the answer unless it is refused
   */
  record Rebuild(
      NodeTask task, boolean force, OperatorAnswer started, ActorRef<OperatorAnswer> replyTo)
      implements Command {}

  /** Passes the answer on once the member's status shows what the request has changed. */
  record Confirm(OperatorAnswer answer, ActorRef<OperatorAnswer> replyTo) implements Command {}

  record Restart(Duration timeout, ActorRef<OperatorAnswer> replyTo) implements Command {}

  record Backup(BackupRequest request, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** See {@link NodeInput.SwitchoverAsked}. */
  record Switch(SwitchoverRequest request, boolean elsewhere, ActorRef<OperatorAnswer> replyTo)
      implements Command {}

  /** A request of a procedure, such as a restore. */
  record Request(Action.NodeRequest request, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** An input that lacks only its time; see {@link NodeInbox}. */
  record Input(Function<Duration, NodeInput> made) implements Command {}

  private record Reported(JobReport report) implements Command {}

  private record Poll() implements Command {}

  private final TimerScheduler<Command> timers;
  private final TurnTimer next = new TurnTimer();
  private final Journal journal = new Journal();
  private final FailoverTracker failovers;
  private final LeadershipRef<?> election;
  private final ActorRef<ElectionEffect.Verdict> verdicts;
  private final ActorRef<ElectionEffect.Verdict> syncVerdicts;
  private final ActorRef<ElectionEffect.Verdict> upgradeVerdicts;
  private final StatusPublisher publisher;
  private final LoginWatch logins;

  /** Absent on a witness. */
  private final Optional<LocalServer> server;

  private final Map<Long, ActorRef<OperatorAnswer>> replies = new HashMap<>();
  private long lastRequest;
  private NodeState node;
  private Optional<ActorRef<Stopped>> stopReply = Optional.empty();
  private boolean stopped;

  private Supervisor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      NodeState node,
      Optional<PostgresHost> host,
      Function<NodeId, WalBytes> walOf,
      LeadershipRef<?> election,
      StatusPublisher publisher) {
    super(context);
    this.timers = timers;
    this.node = node;
    this.election = election;
    this.publisher = publisher;
    failovers =
        new FailoverTracker(publisher.shown().map(NodeView::failovers).orElse(FailoverLog.EMPTY));
    var self = context.getSelf();
    NodeInbox inbox = made -> self.tell(new Input(made));
    logins = new LoginWatch(host, inbox);
    verdicts = context.spawn(forEach(Journal::changed), "verdicts");
    syncVerdicts =
        context.spawn(
            forEach(verdict -> inbox.send(now -> new NodeInput.SyncSetDecided(now, verdict))),
            "set-verdicts");
    upgradeVerdicts =
        context.spawn(
            forEach(verdict -> inbox.send(now -> new NodeInput.UpgradeDecided(now, verdict))),
            "upgrade-verdicts");
    server =
        host.map(it ->
            new LocalServer(
                context,
                it,
                walOf,
                inbox,
                report -> self.tell(new Reported(report)),
                publisher.problems(),
                publisher.events(),
                node,
                HostClock.now()));
    // No decision may come before this, so the effects of the step are left to the first poll.
    server
        .flatMap(it -> it.upgrade().left())
        .ifPresent(it ->
            this.node =
                MACHINE.step(node, new NodeInput.UpgradePrepared(HostClock.now(), it)).state());
  }

  static Behavior<Command> create(
      NodeState node,
      Optional<PostgresHost> host,
      Function<NodeId, WalBytes> walOf,
      LeadershipRef<?> election,
      StatusPublisher publisher) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          context.getSelf().tell(new Poll());
          return new Supervisor(context, timers, node, host, walOf, election, publisher);
        }));
  }

  private static Behavior<ElectionEffect.Verdict> forEach(Consumer<ElectionEffect.Verdict> action) {
    return Behaviors.receiveMessage(verdict -> {
      action.accept(verdict);
      return Behaviors.same();
    });
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onAnyMessage(this::on)
        .onSignal(
            PostStop.class,
            _ -> {
              server.ifPresent(LocalServer::close);
              return this;
            })
        .build();
  }

  private Behavior<Command> on(Command command) {
    var now = HostClock.now();
    switch (command) {
      case Input(var made) -> take(made.apply(now));
      case Reported(var report) -> take(server.orElseThrow().onReport(report, now));
      case Leadership(var view) -> take(new NodeInput.Leadership(now, view));
      case MembersChanged(var heard) -> take(new NodeInput.MembersHeard(now, heard.members()));
      case Task(var task) -> take(new NodeInput.TaskAsked(now, task));
      case Rebuild(var task, var force, var started, var replyTo) -> {
        var refusal = RestartPolicy.obstacleWhile(node.isRebuilding(), force);
        if (refusal.isEmpty()) {
          take(new NodeInput.TaskAsked(now, task));
        }
        replyTo.tell(refusal.orElse(started));
      }
      case Restart(var timeout, var replyTo) ->
          take(new NodeInput.RestartAsked(now, expect(replyTo), timeout));
      case Switch(var request, var elsewhere, var replyTo) -> {
        var stopTimeout = server.map(LocalServer::stopTimeout).orElse(Duration.ZERO);
        take(new NodeInput.SwitchoverAsked(now, expect(replyTo), request, elsewhere, stopTimeout));
      }
      case Request(var request, var replyTo) -> take(request.at(now, expect(replyTo)));
      case Stop(var replyTo) -> {
        stopReply = Optional.of(replyTo);
        take(new NodeInput.StopAsked(now));
      }
      case Confirm(var answer, var replyTo) -> {
        take(new NodeInput.Changed(now));
        replyTo.tell(answer);
      }
      case Poll() -> {
        next.fired();
        take(new NodeInput.Poll(now));
      }
      case Backup(var request, var replyTo) ->
          replyTo.tell(
              server
                  .map(it -> it.backups().start(request, node))
                  .orElseGet(() -> OperatorAnswer.notPossible("a witness has no data to back up")));
      case Won(var failover) -> failovers.elected(failover);
      case IsIdle(var replyTo) -> replyTo.tell(MACHINE.isIdle(node, now));
    }
    return stopped ? Behaviors.stopped() : this;
  }

  private long expect(ActorRef<OperatorAnswer> replyTo) {
    replies.put(++lastRequest, replyTo);
    return lastRequest;
  }

  private void take(NodeInput input) {
    var before = node;
    var step = MACHINE.step(before, input);
    node = step.state();
    if (input instanceof NodeInput.Leadership(var now, var view)) {
      server.ifPresent(it -> it.leadershipChanged(node));
      failovers.heard(view, before.dynamic().detection(), now);
      if (!before.leader().equals(node.leader())) {
        journal.leaderChanged(node, view, now);
      }
    } else if (input instanceof NodeInput.OperationEnded(var now, var result, _)) {
      journal.ended(result, before);
      failovers.ended(result, now);
    }
    server.ifPresent(it -> it.routeClients(node, publisher.shown()));
    step.effects().forEach(effect -> perform(effect, input.now()));
  }

  private void perform(NodeEffect effect, Duration now) {
    switch (effect) {
      case NodeEffect.PrepareDecision(var order) ->
          take(new NodeInput.Decide(now, readings(order, now)));
      case NodeEffect.Renewed(var order) -> {
        server.ifPresent(it -> it.renew(order));
        publisher.renewed(node);
      }
      case NodeEffect.Observe(var epoch) -> server.ifPresent(it -> it.observe(epoch, node));
      case NodeEffect.Decided(var decision, var basis) -> {
        failovers.look(basis, now);
        journal.decided(decision, basis);
        server.ifPresent(it -> it.beforeOperation(basis));
      }
      case NodeEffect.Publish(var decision, var pollIn) -> publish(decision, pollIn, now);
      case NodeEffect.Answer(var id, var answer) ->
          Optional.ofNullable(replies.remove(id)).ifPresent(it -> it.tell(answer));
      case NodeEffect.Stopped(var runsOn) -> {
        stopReply.ifPresent(it -> it.tell(new Stopped(runsOn)));
        stopped = true;
      }
      case NodeEffect.Log(var level, var text) ->
          LOG.atLevel(Level.valueOf(level.name())).log("{}", text);
      case NodeEffect.OnElection request -> tell(request);
      case NodeEffect.SwapData swap -> server.ifPresent(it -> it.swap(swap));
      case NodeEffect.AdoptUpgrade() -> server.ifPresent(it -> it.upgrade().adopt());
      case NodeEffect.DiscardUpgrade() -> server.ifPresent(it -> it.upgrade().discard());
      case NodeEffect.OnOperation operation -> server.ifPresent(it -> it.perform(operation, node));
      case NodeEffect.OnSync sync -> server.ifPresent(it -> it.sync().perform(sync, node, now));
      case NodeEffect.OnAddress order -> server.ifPresent(it -> it.perform(order));
      case NodeEffect.OnWrites check -> server.ifPresent(it -> it.writes().perform(check));
    }
  }

  private HostObservations readings(GuardianRules.Order order, Duration now) {
    return new HostObservations(
        server
            .map(it -> it.guardian().tell(order, node.dynamic().ttl(), now))
            .orElse(HostObservations.Guardian.ABSENT),
        server.map(it -> it.sync().read(node)).orElse(HostObservations.Sync.UNKNOWN),
        publisher.tags(node.dynamic()),
        server.filter(it -> it.writes().isConnected()).isPresent(),
        publisher.storeFailure(),
        server.map(LocalServer::duties).orElse(PrimaryDuties.NONE),
        server.map(LocalServer::archivedTimeline).orElse(0),
        server.flatMap(LocalServer::repositoryCommand));
  }

  private void tell(NodeEffect.OnElection request) {
    switch (request) {
      case NodeEffect.Report(var local) -> election.tell(new LeadershipRequest.Report(local));
      case NodeEffect.Identify(var change) -> propose(change);
      case NodeEffect.RecordFork fork ->
          server.flatMap(it -> it.fork(fork)).ifPresent(this::propose);
      case NodeEffect.ChangeSyncSet(var change) ->
          election.tell(new LeadershipRequest.Change(change, syncVerdicts));
      case NodeEffect.ReleaseLease(
              var successor,
              var walEnd,
              var because,
              var occasion,
              var took) ->
          election.tell(new LeadershipRequest.GiveUp(successor, walEnd, because, occasion, took));
      case NodeEffect.ProposeUpgrade(var change) ->
          election.tell(new LeadershipRequest.Change(change, upgradeVerdicts));
      case NodeEffect.ProposeReplacement(var change) -> proposeReplacement(change);
      case NodeEffect.Resign() -> election.tell(new LeadershipRequest.Resign());
      case NodeEffect.ForceElection(var reason, var fetches) ->
          election.tell(new LeadershipRequest.Force(reason, fetches));
    }
  }

  private void propose(RecordChange change) {
    election.tell(new LeadershipRequest.Change(change, verdicts));
  }

  private void proposeReplacement(RecordChange.Replace change) {
    var silence = new ElectionEffect.Verdict.Unknown("the election did not respond");
    var timeout = OperatorAnswer.timeout(node.dynamic().loopWait());
    getContext()
        .pipeToSelf(
            election.propose(change, timeout, getContext().getSystem().scheduler()),
            (verdict, _) ->
                new Input(now ->
                    new NodeInput.ProposalDecided(
                        now, change, Objects.requireNonNullElse(verdict, silence))));
  }

  private void publish(Decision decision, Duration pollIn, Duration now) {
    failovers.unrecordedSummary(node, now).ifPresent(this::propose);
    server.flatMap(it -> it.createdSlots(node, now)).ifPresent(this::propose);
    logins.look(node, now);
    var upkeep = server.map(it -> it.keepUp(node, now)).orElse(LocalServer.Upkeep.NONE);
    journal.look(node, publisher.show(node, upkeep, failovers.log(), decision, now), now);
    var hurries = !failovers.isSettled() && POLL_DURING_FAILOVER.compareTo(pollIn) < 0;
    next.timer(hurries ? POLL_DURING_FAILOVER : pollIn, now)
        .ifPresent(it -> timers.startSingleTimer(new Poll(), it));
  }
}
