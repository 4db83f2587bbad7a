package dev.matriarch.actors;

import dev.matriarch.actors.etcd.EtcdMigration;
import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.link.PendingCalls;
import dev.matriarch.actors.request.DataRequests;
import dev.matriarch.actors.request.RecordRequests;
import dev.matriarch.actors.request.ServerRequests;
import dev.matriarch.actors.schedule.RestartClock;
import dev.matriarch.actors.schedule.Schedules;
import dev.matriarch.actors.settings.ClusterTrial;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.operator.request.BackupInspection;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.operator.request.DropSearchRequest;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.operator.request.LeaveEtcdRequest;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import dev.matriarch.protocol.operator.request.RemovalRequest;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.operator.request.SourceRequest;
import dev.matriarch.protocol.operator.request.SwitchoverCheckRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.prewarm.PrewarmRules;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.UpgradeLinks;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Routes operators' requests. Any agent accepts one, and forwards it to the leader's agent, or to
 * the candidate's if there is no leader. The answer returns the same way.
 */
public final class Operator extends AbstractBehavior<Operator.Command> {

  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration OWN_REQUEST_TIMEOUT = Duration.ofMinutes(10);

  /** The ask pattern needs a timeout, but stopping a server may take any time. */
  private static final Duration UNLIMITED = Duration.ofDays(100);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** An operator's request. */
  public record Ask(OperatorRequest request, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** A switchover or failover request that another agent has received. */
  public record Forwarded(long id, NodeId from, SwitchoverRequest request)
      implements Command, WireMessage {}

  /**
   * A configuration change that another agent has received. Agents of the first release do not
   * answer it.
   */
  public record ForwardedSettings(long id, NodeId from, SettingsRequest request)
      implements Command, WireMessage {}

  /** A change of the scheduled switchover that another agent has received. */
  public record ForwardedSchedule(long id, NodeId from, SwitchoverSchedule request)
      implements Command, WireMessage {}

  /** A call from the leader during a major upgrade. */
  public record ForwardedUpgrade(long id, NodeId from, PeerCall call)
      implements Command, WireMessage {}

  /** The answer to a request that this agent has forwarded. */
  public record Answered(long id, OperatorAnswer answer) implements Command, WireMessage {}

  /** Something that is scheduled may be due. */
  private record Tick() implements Command {}

  private record Restarted(OperatorAnswer answer) implements Command {}

  private record SwitchedOver(long id, OperatorAnswer answer) implements Command {}

  private record Decided(long id, Verdict verdict) implements Command {}

  private record ScheduleAccessed(RestartClock.FileResult result) implements Command {}

  /**
   * The rest of the agent.
   *
   * @param certified the members that have a valid certificate
   * @param bootstrap the initial settings of a new cluster
   * @param scheduled is set to the scheduled restart of PostgreSQL
   * @param store present if the agent was started with etcd
   */
  record Surroundings(
      NodeId self,
      Peers<Command> peers,
      AddressBook book,
      Supplier<Set<NodeId>> certified,
      Latest<Optional<NodeView>> view,
      ActorRef<Supervisor.Command> supervisor,
      LeadershipRef<?> election,
      Optional<PostgresHost> host,
      DynamicSettings bootstrap,
      Latest<Optional<ScheduledRestart>> scheduled,
      Optional<ActorRef<EtcdMigration.Command>> store,
      ClusterTrial.Others trials) {}

  private final Surroundings with;
  private final PendingCalls<Long, OperatorAnswer> calls = PendingCalls.numbered();
  private final Map<Long, Consumer<Verdict>> proposals = new HashMap<>();
  private final Schedules schedules;
  private final ServerRequests server;
  private final DataRequests data;
  private final RecordRequests records;

  /** Switchovers that the supervisor has not answered yet. */
  private int switching;

  /** Receives the result of the restart in progress. */
  private Optional<Consumer<OperatorAnswer>> restarting = Optional.empty();

  /** A verdict may still be in the mailbox after a restart, so the IDs must not repeat. */
  private long nextProposal = HostClock.bootNanos();

  private Operator(
      ActorContext<Command> context, TimerScheduler<Command> timers, Surroundings with) {
    super(context);
    this.with = with;
    var self = context.getSelf();
    server =
        new ServerRequests(
            with.host(),
            (timeout, replyTo) -> with.supervisor().tell(new Supervisor.Restart(timeout, replyTo)),
            (task, force, started, replyTo) ->
                with.supervisor().tell(new Supervisor.Rebuild(task, force, started, replyTo)));
    data =
        new DataRequests(
            with.host(),
            new UpgradeLinks(ownAgent(context, with), (member, call) -> call(self, member, call)));
    records =
        new RecordRequests(
            with.host(),
            with.book(),
            with.certified(),
            with.election(),
            with.view()::get,
            context.getSystem().scheduler(),
            with.trials());
    schedules =
        new Schedules(
            with.host(),
            with.scheduled(),
            this::propose,
            it -> self.tell(new ScheduleAccessed(it)));
    timers.startTimerWithFixedDelay(new Tick(), TICK);
  }

  private static OwnAgent ownAgent(ActorContext<Command> context, Surroundings with) {
    var self = context.getSelf();
    var scheduler = context.getSystem().scheduler();
    return new OwnAgent(
        request ->
            AskPattern.<Command, OperatorAnswer>ask(
                self, it -> new Ask(request, it), OWN_REQUEST_TIMEOUT, scheduler),
        request -> {
          // A stopped supervisor must not fail the procedure, which the next agent resumes.
          var answer = new CompletableFuture<OperatorAnswer>();
          var _ =
              AskPattern.<Supervisor.Command, OperatorAnswer>ask(
                      with.supervisor(),
                      it -> new Supervisor.Request(request, it),
                      UNLIMITED,
                      scheduler)
                  .thenAccept(answer::complete);
          return answer;
        },
        made -> with.supervisor().tell(new Supervisor.Input(made)),
        with.view()::get);
  }

  /** For any thread. The caller sets the deadline, and cancels the call. */
  private CompletableFuture<OperatorAnswer> call(
      ActorRef<Command> self, NodeId member, PeerCall call) {
    var agent = member.equals(with.self()) ? Optional.of(self) : with.peers().of(member);
    return calls.call(
        UNLIMITED,
        id -> agent.ifPresent(it -> it.tell(new ForwardedUpgrade(id, with.self(), call))));
  }

  static Behavior<Command> create(Surroundings with) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new Operator(context, timers, with)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onAnyMessage(this::on)
        .onSignal(
            PostStop.class,
            _ -> {
              data.close();
              return this;
            })
        .build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Ask(SwitchoverRequest request, var replyTo) -> ask(request, replyTo);
      case Ask(SettingsRequest request, var replyTo) -> ask(request, replyTo);
      case Ask(SwitchoverSchedule request, var replyTo) -> ask(request, replyTo);
      case Ask(BackupRequest request, var replyTo) ->
          with.supervisor().tell(new Supervisor.Backup(request, replyTo));
      case Ask(RestartRequest request, var replyTo) -> restart(request, replyTo::tell);
      case Ask(RestartSchedule request, var replyTo) ->
          schedules.change(
              request, it -> with.supervisor().tell(new Supervisor.Confirm(it, replyTo)));
      case Ask(RebuildRequest request, var replyTo) ->
          view()
              .ifPresentOrElse(
                  it -> server.rebuild(request, it, replyTo),
                  () -> replyTo.tell(OperatorAnswer.agentIsStarting()));
      case Ask(AcceptDataRequest request, var replyTo) -> data.take(request, replyTo::tell);
      case Ask(BackupInspection request, var replyTo) -> data.take(request, replyTo::tell);
      case Ask(DropSearchRequest request, var replyTo) -> data.take(request, replyTo::tell);
      case Ask(RestoreRequest request, var replyTo) -> data.take(request, replyTo::tell);
      case Ask(DumpRequest request, var replyTo) -> data.take(request, replyTo::tell);
      case Ask(UpgradeRequest request, var replyTo) -> data.take(request, replyTo::tell);
      case Ask(SwitchoverCheckRequest _, var replyTo) -> data.checkSwitchover(replyTo::tell);
      case Ask(SourceRequest _, var replyTo) -> server.checkSource(view(), replyTo);
      case Ask(RemovalRequest(var member), var replyTo) ->
          records.remove(member, patience(), replyTo::tell);
      case Ask(MemberRequest request, var replyTo) ->
          records.change(request, patience(), replyTo::tell);
      case Ask(LeaveEtcdRequest(var begins), var replyTo) ->
          with.store()
              .ifPresentOrElse(
                  it -> it.tell(new EtcdMigration.Leave(begins, replyTo)),
                  () -> replyTo.tell(OperatorAnswer.withoutEtcd()));
      case ForwardedSettings(var id, var from, var request) ->
          records.configure(request, answer -> answer(from, id, answer));
      case ForwardedSchedule(var id, var from, var request) ->
          schedule(request, answer -> answer(from, id, answer));
      case Forwarded(var id, var from, var request) ->
          carryOut(request, false, answer -> answer(from, id, answer));
      case ForwardedUpgrade(var id, var from, var call) ->
          data.take(call, answer -> answer(from, id, answer));
      case Answered(var id, var answer) -> calls.answer(id, answer);

      case Tick() -> view().ifPresent(this::tick);
      case Restarted(var answer) -> {
        restarting.ifPresent(it -> it.accept(answer));
        restarting = Optional.empty();
      }
      case SwitchedOver(var id, var answer) -> {
        switching--;
        calls.answer(id, answer);
      }
      case Decided(var id, var verdict) ->
          Optional.ofNullable(proposals.remove(id)).ifPresent(it -> it.accept(verdict));
      case ScheduleAccessed(var result) -> schedules.onFile(result);
    }
    return this;
  }

  private void tick(NodeView view) {
    schedules.beginWhatIsDue(view, (due, reply) -> carryOut(due, false, reply), this::restart);
    data.look(view);
    if (view.record().isPresent()) {
      data.resume();
    }
  }

  private void answer(NodeId from, long id, OperatorAnswer answer) {
    if (from.equals(with.self())) {
      calls.answer(id, answer);
    }
    with.peers().of(from).ifPresent(it -> it.tell(new Answered(id, answer)));
  }

  private void restart(RestartRequest request, Consumer<OperatorAnswer> reply) {
    var view = view();
    if (restarting.isPresent() || view.isEmpty()) {
      reply.accept(
          restarting.isPresent()
              ? new OperatorAnswer(Result.FAILED, "restart is in progress")
              : OperatorAnswer.agentIsStarting());
      return;
    }
    restarting = Optional.of(reply);
    server.restart(request, view.get(), () -> view().orElse(view.get()), replyAs(Restarted::new));
  }

  /** Empty if this member is the leader, or if there is none. */
  private Optional<ActorRef<Command>> leadersAgent() {
    return view().flatMap(NodeView::leader).flatMap(it -> with.peers().of(it));
  }

  private void ask(SettingsRequest request, ActorRef<OperatorAnswer> replyTo) {
    leadersAgent()
        .ifPresentOrElse(
            it ->
                forward(
                    "configuration change",
                    patience(),
                    it,
                    id -> new ForwardedSettings(id, with.self(), request),
                    replyTo),
            () -> records.configure(request, replyTo::tell));
  }

  private void ask(SwitchoverSchedule request, ActorRef<OperatorAnswer> replyTo) {
    leadersAgent()
        .ifPresentOrElse(
            it ->
                forward(
                    "schedule change",
                    patience(),
                    it,
                    id -> new ForwardedSchedule(id, with.self(), request),
                    replyTo),
            () -> schedule(request, replyTo::tell));
  }

  private void schedule(SwitchoverSchedule request, Consumer<OperatorAnswer> reply) {
    view()
        .ifPresentOrElse(
            it -> schedules.change(request, it, reply),
            () -> reply.accept(OperatorAnswer.agentIsStarting()));
  }

  private void propose(RecordChange change, Consumer<Verdict> then) {
    var id = nextProposal++;
    proposals.put(id, then);
    with.election().tell(new LeadershipRequest.Change(change, replyAs(it -> new Decided(id, it))));
  }

  /** An address for one reply, which reaches this actor as {@code message} however late it is. */
  private <T> ActorRef<T> replyAs(Function<T, Command> message) {
    var self = getContext().getSelf();
    return getContext()
        .spawnAnonymous(
            Behaviors.<T>receiveMessage(reply -> {
              self.tell(message.apply(reply));
              return Behaviors.stopped();
            }));
  }

  private void forward(
      String what,
      Duration timeout,
      ActorRef<Command> to,
      Function<Long, Command> message,
      ActorRef<OperatorAnswer> replyTo) {
    var _ =
        calls
            .call(timeout, id -> to.tell(message.apply(id)))
            .exceptionally(_ -> OperatorAnswer.unknown(what, timeout))
            .thenAccept(replyTo::tell);
  }

  private void ask(SwitchoverRequest request, ActorRef<OperatorAnswer> replyTo) {
    if (switching > 0) { // there may be no leader for a moment; the supervisor refuses
      carryOut(request, false, replyTo::tell);
      return;
    }
    var leader = view().flatMap(NodeView::leader);
    var executor = leader.or(request::forced);
    if (executor.isEmpty()) {
      replyTo.tell(OperatorAnswer.noLeader());
      return;
    }
    if (leader.filter(it -> !it.equals(with.self())).isPresent() && usesEtcd()) {
      with.store().orElseThrow().tell(new EtcdMigration.RequestSwitchover(request));
      carryOut(request, true, replyTo::tell);
      return;
    }
    var peer = with.peers().of(executor.get());
    if (peer.isEmpty()) {
      carryOut(request, false, replyTo::tell);
      return;
    }
    forward(
        request.kind().noun(),
        patience(request),
        peer.get(),
        id -> new Forwarded(id, with.self(), request),
        replyTo);
  }

  /** Whether requests reach the leader through etcd. That leader may run Patroni. */
  private boolean usesEtcd() {
    return with.store().isPresent()
        && view().flatMap(NodeView::record).filter(ClusterRecord::hasVoters).isEmpty();
  }

  /** After a timeout, {@code reply} is called outside the actor. */
  private void carryOut(
      SwitchoverRequest request, boolean elsewhere, Consumer<OperatorAnswer> reply) {
    // The supervisor gives up on another agent after the same time, and its answer says more.
    var patience = patience(request);
    Consumer<Long> send =
        id ->
            with.supervisor()
                .tell(
                    new Supervisor.Switch(
                        request, elsewhere, replyAs(it -> new SwitchedOver(id, it))));
    switching++;
    var _ =
        calls
            .call(elsewhere ? patience.plus(TICK) : patience, send)
            .exceptionally(_ -> OperatorAnswer.unknown(request.kind().noun(), patience))
            .thenAccept(reply);
  }

  private Optional<NodeView> view() {
    return with.view().get();
  }

  private Duration patience(SwitchoverRequest request) {
    return patience()
        .plus(
            PrewarmRules.longestWait(
                request, view().map(NodeView::settings).orElse(with.bootstrap())));
  }

  private Duration patience() {
    return OperatorAnswer.timeout(
        view().map(NodeView::settings).orElse(with.bootstrap()).loopWait());
  }
}
