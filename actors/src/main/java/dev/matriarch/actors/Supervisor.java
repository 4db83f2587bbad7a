package dev.matriarch.actors;

import dev.matriarch.actors.journal.Journal;
import dev.matriarch.actors.operation.CurrentOperation;
import dev.matriarch.actors.operation.Operations;
import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.Probe;
import dev.matriarch.actors.postgres.guardian.Guardian;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.OperationResult;
import dev.matriarch.actors.state.OperationRules;
import dev.matriarch.actors.state.SwitchoverOrder;
import dev.matriarch.actors.upkeep.ArchiveWatch;
import dev.matriarch.actors.upkeep.ConfigurationWatch;
import dev.matriarch.actors.upkeep.GuardianKeeper;
import dev.matriarch.actors.upkeep.PreElectionProbe;
import dev.matriarch.actors.upkeep.PrimaryChores;
import dev.matriarch.actors.upkeep.Proposals;
import dev.matriarch.actors.upkeep.RehearsalWatch;
import dev.matriarch.actors.upkeep.SyncKeeper;
import dev.matriarch.actors.upkeep.WalReceiverRetry;
import dev.matriarch.actors.upkeep.WriteAttempts;
import dev.matriarch.actors.upkeep.WriteWatch;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.HandsOffRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.Failover;
import dev.matriarch.protocol.status.Rehearsal;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The local PostgreSQL: observe, decide, run one operation, observe again. The decision is {@link
 * HaPolicy}'s; nothing else starts, stops, promotes or re-points PostgreSQL.
 */
public final class Supervisor extends AbstractBehavior<Supervisor.Command> {
  private static final Duration ASK_AGAIN = Duration.ofSeconds(2);
  private static final Duration REWIND_MAY_END = Duration.ofSeconds(60);

  /** What this actor reacts to; the private commands are its notes to itself. */
  public sealed interface Command {}

  /** Leadership or the election's orders have changed, or the own lease was renewed. */
  record Leadership(ElectionView outlook) implements Command {}

  /** This node has won a fail-over; the lease is told next. */
  record Won(Failover failover) implements Command {}

  /** Who is there. */
  record Saw(Members.Heard heard) implements Command {}

  /** Bring PostgreSQL down in order, give the lease up, and answer. */
  public record Stop(ActorRef<Stopped> replyTo) implements Command {}

  /**
   * Stop PostgreSQL and give the lease to another member.
   *
   * @param order empty: no more
   */
  public record HandOver(Optional<SwitchoverOrder> order) implements Command {}

  /**
   * This node needs the agent no more.
   *
   * @param runsOn whether PostgreSQL does, in a pause
   */
  public record Stopped(boolean runsOn) {}

  /** See {@link Node.IsIdle}. */
  record IsIdle(ActorRef<Boolean> replyTo) implements Command {}

  private record Looked(Observation observation) implements Command {}

  /** See {@link PreElectionProbe}. */
  private record Received(Position end) implements Command {}

  private record Ended(OperationResult result) implements Command {}

  private record Watching(Guardian guardian) implements Command {}

  private record NotAdopted(String reason) implements Command {}

  private record Written(ControlData control) implements Command {}

  private record PostmasterGone(Guardian guardian) implements Command {}

  private record Turn() implements Command {}

  /** Cancel what the agent's stop has waited for. */
  private record EnoughWaited(long ofEpoch) implements Command {}

  /** An operator wants this of the local PostgreSQL. */
  record Task(NodeTask task) implements Command {}

  private record Changed(ElectionEffect.Verdict verdict) implements Command {}

  private record Worked(PrimaryChores.Report report) implements Command {}

  private record Synchronised(SyncKeeper.Worked worked) implements Command {}

  private record Wrote(WriteWatch.Report report) implements Command {}

  private record Rehearsed(Rehearsal result) implements Command {}

  private record SetDecided(ElectionEffect.Verdict verdict) implements Command {}

  private final TimerScheduler<Command> timers;
  private final NodeState knowledge;
  private final Optional<Operations> operations;
  private final GuardianKeeper care;
  private final Optional<ActorRef<Probe.Command>> probe;
  private final Optional<ActorRef<WalReceiverRetry.Command>> streamRetry;
  private final Optional<PrimaryChores> chores;
  private final Optional<SyncKeeper> synchrony;
  private final Optional<WriteWatch> writes;
  private final Optional<RehearsalWatch> rehearsals;
  private final Optional<ArchiveWatch> archive;
  private final Optional<ConfigurationWatch> configuration;
  private final LeaseRelease givingUp;
  private final PollInterval pace;
  private final TurnTimer next = new TurnTimer();
  private final Journal journal = new Journal();
  private final ActorRef<ElectionEffect.Verdict> setVerdicts;
  private final ActorRef<Election.Command> election;
  private final StatusPublisher pictures;
  private final ActorRef<ElectionEffect.Verdict> verdicts;
  private final CurrentOperation current;
  private Optional<ActorRef<Stopped>> stopped = Optional.empty();
  private Optional<Decision> last = Optional.empty();
  private Duration askedAt = Duration.ZERO;
  private final PreElectionProbe missing;

  private Supervisor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      NodeState knowledge,
      Optional<PostgresHost> host,
      ActorRef<Election.Command> election,
      StatusPublisher pictures) {
    super(context);
    this.timers = timers;
    this.knowledge = knowledge;
    this.election = election;
    this.pictures = pictures;
    verdicts = context.messageAdapter(ElectionEffect.Verdict.class, Changed::new);
    current =
        new CurrentOperation(context, context.messageAdapter(OperationResult.class, Ended::new));
    var looked = context.messageAdapter(Observation.class, Looked::new);
    var self = context.getSelf();
    operations =
        host.map(it ->
            new Operations(
                it,
                guardian -> self.tell(new Watching(guardian)),
                control -> self.tell(new Written(control))));
    care =
        new GuardianKeeper(
            knowledge,
            operations.map(it -> it),
            reason -> self.tell(new NotAdopted(reason)),
            guardian -> self.tell(new PostmasterGone(guardian)));
    probe = host.map(it -> context.spawn(Probe.create(it, looked), "probe"));
    streamRetry = host.map(_ -> context.spawn(WalReceiverRetry.create(), "stream-retry"));
    chores = host.map(it -> new PrimaryChores(it, report -> self.tell(new Worked(report)), now()));
    synchrony = host.map(it -> new SyncKeeper(it, worked -> self.tell(new Synchronised(worked))));
    writes =
        host.map(it ->
            new WriteWatch(new WriteAttempts.OnHost(it, report -> self.tell(new Wrote(report)))));
    rehearsals = host.map(it -> new RehearsalWatch(it, result -> self.tell(new Rehearsed(result))));
    archive = host.map(ArchiveWatch::new);
    configuration = host.map(ConfigurationWatch::new);
    missing = new PreElectionProbe(host, end -> self.tell(new Received(end)));
    givingUp = new LeaseRelease(knowledge, election, pictures);
    pace = new PollInterval(knowledge, missing, synchrony, writes);
    setVerdicts =
        context.spawn(
            Behaviors.receiveMessage(verdict -> {
              self.tell(new SetDecided(verdict));
              return Behaviors.same();
            }),
            "set-verdicts");
    host.ifPresent(care::begin);
  }

  static Behavior<Command> create(
      NodeState knowledge,
      Optional<PostgresHost> host,
      ActorRef<Election.Command> election,
      StatusPublisher pictures) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          var supervisor = new Supervisor(context, timers, knowledge, host, election, pictures);
          supervisor.look();
          context.getSelf().tell(new Turn());
          return supervisor;
        }));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Leadership(var outlook) when knowledge.election().isRenewedBy(outlook) -> {
        leadership(outlook);
        fence(now());
        pictures.renewed(knowledge);
        return this; // with each heartbeat, and nothing to decide
      }
      case Leadership(var outlook) -> {
        leadership(outlook);
        operations.ifPresent(it -> it.heard(outlook.orders(), knowledge.leader()));
        if (missing.begins(outlook, knowledge.isNamedSuccessor())) {
          look();
        }
      }
      case Won(var failover) -> knowledge.failovers().elected(failover);
      case Saw(var heard) when knowledge.work().busy().isPresent() -> {
        knowledge.heard(heard.members());
        return this; // it decides nothing about what is being done, and clients may wait for that
      }
      case Saw(var heard) -> knowledge.heard(heard.members());
      case Looked(var observation) when observation.epoch() < current.epoch() -> {
        if (knowledge.work().busy().isEmpty()) {
          look(); // else the operation ends with one, and clients may wait for it
        }
      }
      case Looked(var observation) ->
          knowledge.saw(observation, knowledge.guardian().postmasterRuns(), now());
      case Received(var end) -> {
        knowledge.received(end);
        pictures.local(knowledge, now());
        return this; // the election waits for that, and for nothing else
      }
      case Ended(var result) -> ended(result);
      case Watching(var guardian) -> care.watch(guardian);
      case NotAdopted(var reason) -> care.notAdopted(reason);
      case PostmasterGone(var guardian) -> {
        if (care.postmasterGone(guardian, now())) {
          current.newEpoch();
          look();
        }
      }
      case Written(var control) -> knowledge.hasWritten(control);
      case Stop(var replyTo) -> {
        knowledge.stops();
        stopped = Optional.of(replyTo);
        cancelForStop();
      }
      case IsIdle(var replyTo) -> replyTo.tell(HandsOffRules.isIdle(knowledge.view(now())));
      case HandOver(var order) -> knowledge.handsOver(order);
      case Task(var task) -> {
        if (knowledge.asked(task)) {
          knowledge.work().copiesAtOnce();
          current.cancel();
        }
      }
      case EnoughWaited(var ofEpoch) -> {
        if (ofEpoch == current.epoch()) {
          current.cancel();
        }
      }
      case Changed(var verdict) -> changed(verdict);
      case Worked(var report) -> chores.ifPresent(it -> it.done(report));
      case Synchronised(var worked) -> synchrony.ifPresent(it -> it.done(worked, now()));
      case Wrote(var report) -> writes.ifPresent(it -> it.done(report, now()));
      case Rehearsed(var result) -> rehearsals.ifPresent(it -> it.finished(result, now()));
      case SetDecided(var verdict) -> synchrony.ifPresent(it -> it.decided(verdict, now()));
      case Turn() -> {
        next.turned();
        look();
      }
    }
    return turn();
  }

  // --- one turn of the circle -------------------------------------------------------------------

  private Behavior<Command> turn() {
    var now = now();
    fence(now);
    knowledge.turns(now);
    care.stopUnguarded(now);
    givingUp.callOffHandOver(now);
    writes.ifPresent(it -> it.look(knowledge, now));
    missing.awaitWal(knowledge);
    var view = knowledge.view(now);
    if (stopped.isPresent() && HandsOffRules.leavesRunning(view)) {
      return answerStopped(true);
    }
    var decision = HaPolicy.decide(view);
    synchrony.ifPresent(it -> it.tell(knowledge)); // before a change is proposed that rests on it
    pictures.local(knowledge, now);
    knowledge.failovers().look(knowledge, now);
    log(decision);
    var standby = WalReceiverRetry.CareFor.of(knowledge);
    streamRetry.ifPresent(it -> it.tell(standby)); // before an operation that it would disturb
    if (decision instanceof Decision.Stop || !givingUp.isUnderWay(now)) {
      carryOut(decision, now);
    }
    chores.ifPresent(it -> it.look(knowledge, proposals(verdicts), now));
    synchrony.ifPresent(it -> it.look(knowledge, proposals(setVerdicts), now));
    operations.ifPresent(it -> it.turn(knowledge, now));
    archive.ifPresent(it -> it.look(knowledge, now));
    configuration.ifPresent(it -> it.look(knowledge, now));
    var ready = chores.filter(PrimaryChores::isReady).isPresent();
    pictures.show(knowledge, ready, rehearsals.map(it -> it.look(knowledge, now)), decision, now);
    pictures.shown().ifPresent(it -> journal.look(knowledge, it, now));
    next.timer(pace.next(last, now), now).ifPresent(it -> timers.startSingleTimer(new Turn(), it));
    return view.instance().isDown() || knowledge.isForeign(view.instance())
        ? answerStopped()
        : this;
  }

  private void carryOut(Decision decision, Duration now) {
    switch (decision) {
      case Decision.Identify identify -> ask(identify.change(), now);
      case Decision.GiveUp giveUp -> givingUp.giveUp(giveUp, now);
      case Decision.Resign _ -> givingUp.resign(now);
      case Decision.Stop(var immediate, _) when knowledge.work().busy().isPresent() -> {
        // What is being made is ended first; PostgreSQL at once, for it may be coming up.
        if (current.cancel()) {
          operations.ifPresent(it -> it.stopNow(immediate));
        }
      }
      default -> operations.ifPresent(it -> begin(it, decision));
    }
  }

  /** A stop must not become an immediate one, and half a rewind costs a whole clone. */
  private void cancelForStop() {
    knowledge
        .work()
        .busy()
        .ifPresent(operation -> {
          if (operation == Operation.REWIND) {
            timers.startSingleTimer(new EnoughWaited(current.epoch()), REWIND_MAY_END);
          } else if (operation != Operation.STOP) {
            current.cancel();
          }
        });
  }

  private void begin(Operations with, Decision decision) {
    decision
        .operation()
        .ifPresent(operation -> {
          current.newEpoch();
          var gate = knowledge.begins(decision);
          var work = with.prepare(decision, knowledge, gate);
          givingUp.begins(operation, now());
          pictures.local(knowledge, now()); // before it begins: the election relies on that
          current.begin(operation, work);
        });
  }

  private void ended(OperationResult result) {
    current.ended();
    care.operationEnded();
    journal.ended(result, knowledge);
    rehearsals.ifPresent(it -> it.ended(result, now()));
    if (result.operation() == Operation.START_PRIMARY && result.outcome() instanceof Outcome.Done) {
      pictures.started();
    }
    knowledge.failovers().ended(result, now());
    OperationRules.of(result, knowledge, now());
    look();
  }

  // --- leadership --------------------------------------------------------------------------------

  private void leadership(ElectionView outlook) {
    var before = knowledge.leader();
    knowledge.heard(outlook, now());
    if (outlook.lease() instanceof LeaseView.Mine(_, var until, _)) {
      operations.ifPresent(it -> it.renewed(until));
    }
    if (!before.equals(knowledge.leader())) {
      givingUp.over();
      journal.leaderChanged(knowledge, outlook, now());
      // A fence or a promotion follows, which looks itself; two looks would only take the
      // processor from it. Without fences the position counts that was seen last.
      if (!knowledge.isSynchronous()) {
        look();
      }
    }
  }

  private void fence(Duration now) {
    if (!care.tell(now)) {
      look();
    }
  }

  private void look() {
    probe.ifPresent(it -> it.tell(new Probe.Look(current.epoch(), knowledge.history())));
    care.adoptUnguarded(now());
  }

  private Proposals proposals(ActorRef<ElectionEffect.Verdict> decided) {
    return change -> election.tell(new Election.Change(change, decided));
  }

  private void ask(RecordChange change, Duration now) {
    if (now.minus(askedAt).compareTo(ASK_AGAIN) >= 0) {
      askedAt = now;
      proposals(verdicts).propose(change);
    }
  }

  private void changed(ElectionEffect.Verdict verdict) {
    if (verdict instanceof ElectionEffect.Verdict.Chosen) {
      askedAt = Duration.ZERO;
    }
    journal.changed(verdict);
  }

  private void log(Decision decision) {
    if (!last.equals(Optional.of(decision))) {
      last = Optional.of(decision);
      journal.decided(decision, knowledge);
    }
  }

  /** Once PostgreSQL is down, was seen to be, and the lease is gone. */
  private Behavior<Command> answerStopped() {
    var over =
        knowledge.tasks().isStopping()
            && knowledge.work().busy().isEmpty()
            && (knowledge.isWitness() || knowledge.postgres().observed().isPresent())
            && !(knowledge.election().lease() instanceof LeaseView.Mine);
    return over ? answerStopped(false) : this;
  }

  private Behavior<Command> answerStopped(boolean runsOn) {
    if (stopped.isEmpty()) {
      return this;
    }
    stopped.get().tell(new Stopped(runsOn));
    return Behaviors.stopped();
  }

  private static Duration now() {
    return Duration.ofNanos(HostClock.bootNanos());
  }
}
