package dev.matriarch.actors.etcd;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.persistence.etcd.EtcdCallException;
import dev.matriarch.persistence.etcd.Store;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.EtcdMachine;
import dev.matriarch.protocol.etcd.EtcdTiming;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link EtcdMachine}: turns messages, timers and responses into inputs, and performs the
 * effects in the background. It takes the place of both the built-in election and the exchange of
 * the members' status, and decides nothing.
 */
public final class EtcdElection extends AbstractBehavior<EtcdElection.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdElection.class);
  private static final Duration TICK_EVERY = Duration.ofMillis(100);

  private static final Duration FIRST_CHECK = Duration.ofSeconds(5);
  private static final Duration CHECK_EVERY = Duration.ofSeconds(30);
  private static final Duration FAILSAFE_ANSWER_TIMEOUT = Duration.ofMinutes(1);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** The cluster has left etcd. */
  record End() implements Command {}

  /** A write for leaving etcd. The next read shows its outcome. */
  record Write(EtcdWrite write) implements Command {}

  record Requested(LeadershipRequest request) implements Command {}

  record Publish(MemberStatus status) implements Command {}

  /** From a leader that cannot reach etcd. */
  private record FailsafeRequest(ActorRef<FailsafeAnswer> replyTo) implements Command {}

  /** Writes a request for the leader, which may run Patroni, to the failover key. */
  record RequestSwitchover(SwitchoverRequest request) implements Command {}

  /** Is returned as {@link EtcdMigration.BeginLeaving}, with the current state. */
  record PrepareLeaving(ActorRef<OperatorAnswer> replyTo) implements Command {}

  private record Wake() implements Command {}

  private record CheckMembers() implements Command {}

  private record SpaceMeasured(EtcdSpace space) implements Command {}

  /**
   * An input from another thread that lacks only its time, which this actor supplies on receipt.
   */
  private record Ended(Function<Duration, EtcdInput> input) implements Command {}

  /**
   * The rest of the agent.
   *
   * @param exit receives the reports of this actor
   * @param silent is set to the members whose key has disappeared
   * @param leaving whether the agent was started as part of an attempt to leave etcd
   */
  public record Surroundings(
      ActorRef<EtcdMigration.Command> exit,
      Latest<SortedMap<NodeId, Silence>> silent,
      LeadershipSource.NodeAccess node,
      boolean leaving) {}

  private final Store store;
  private final MemberCalls calls;
  private final FailsafeEndpoint failsafe;
  private final Surroundings with;
  private final FailoverKeyRequests requests;
  private final MemberPresence presence;
  private final PatroniSlots slots;
  private final Map<Long, ActorRef<ElectionEffect.Verdict>> asked = new HashMap<>();
  private EtcdMachine machine;
  private EtcdMachineState state = EtcdMachineState.started();
  private final FailoverWatch failovers = new FailoverWatch();
  private final PatroniFailoverWatch patroniFailovers = new PatroniFailoverWatch();
  private final EtcdFailures failures = new EtcdFailures();
  private Optional<ElectionView> shown = Optional.empty();
  private EtcdSpace space = EtcdSpace.UNKNOWN;
  private Map<String, Object> timedBy;
  private long nextId = 1;

  private EtcdElection(
      ActorContext<Command> context,
      EtcdMachine machine,
      Store store,
      MemberCalls calls,
      FailsafeEndpoint failsafe,
      Surroundings with) {
    super(context);
    this.machine = machine;
    this.store = store;
    this.calls = calls;
    this.failsafe = failsafe;
    this.with = with;
    timedBy = machine.bootstrap().config();
    var self = context.getSelf();
    requests =
        new FailoverKeyRequests(
            context,
            store,
            with.node().operator(),
            revision ->
                self.tell(new Ended(now -> new EtcdInput.FailoverRequestEnded(now, revision))));
    presence = new MemberPresence(with.silent());
    slots = new PatroniSlots(machine.self(), with.node().view());
    var scheduler = context.getSystem().scheduler();
    failsafe.open(answer -> {
      var _ =
          AskPattern.<Command, FailsafeAnswer>ask(
                  self, FailsafeRequest::new, FAILSAFE_ANSWER_TIMEOUT, scheduler)
              .thenAcceptAsync(answer::complete, BackgroundTask.executor("failsafe"));
    });
    store.watch(() -> self.tell(new Ended(EtcdInput.WatchFired::new)));
  }

  /** Creates the actor, which closes {@code store} when it stops. */
  public static Behavior<Command> create(
      EtcdMachine machine,
      Store store,
      MemberCalls calls,
      FailsafeEndpoint failsafe,
      Surroundings with) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(new Wake(), TICK_EVERY);
      timers.startTimerWithFixedDelay(new CheckMembers(), FIRST_CHECK, CHECK_EVERY);
      return Behaviors.setup(
          context -> new EtcdElection(context, machine, store, calls, failsafe, with));
    });
  }

  /** The timeouts that a dynamic configuration sets. */
  public static EtcdTiming timing(Map<String, Object> config) {
    var dynamic = DynamicSettingsReader.read(config).settings();
    return new EtcdTiming(
        dynamic.ttl(),
        dynamic.loopWait(),
        ElectionTiming.DRIFT,
        dynamic.synchronous().mode(),
        dynamic.detection().raceBackoff().orElse(Duration.ZERO));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onAnyMessage(this::on)
        .onSignal(
            PostStop.class,
            _ -> {
              store.close();
              return this;
            })
        .build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Wake() -> take(new EtcdInput.Tick(now()));
      case CheckMembers() -> {
        checkMembers();
        measureSpace();
      }
      case SpaceMeasured(var measured) -> space = measured;
      case Ended(var input) -> take(input.apply(now()));
      case Requested(var request) -> take(input(request));
      case Publish(var status) -> take(new EtcdInput.Announce(now(), status));
      case FailsafeRequest(var reply) -> {
        var answer = machine.failsafeAnswer(state);
        if (answer == FailsafeAnswer.ACCEPTED) {
          take(new EtcdInput.FailsafeAccepted(now()));
        }
        reply.tell(answer);
      }
      case RequestSwitchover(var request) ->
          requests.write(request, shown.map(ElectionView::lease));
      case Write(var write) -> {
        var self = getContext().getSelf();
        BlockingWork.start(
            "store-leave",
            () -> store.write(write),
            _ -> self.tell(new Ended(EtcdInput.WatchFired::new)),
            e -> LOG.error("could not write to etcd while leaving it", e));
      }
      case PrepareLeaving(var replyTo) ->
          with.exit().tell(new EtcdMigration.BeginLeaving(state, replyTo));
      case End() -> {
        with.node().report().set(Optional.empty());
        return Behaviors.stopped();
      }
    }
    return this;
  }

  /** A member that cannot be called is logged now, not only when a failover depends on it. */
  private void checkMembers() {
    var apis = presence.apiUrls();
    apis.remove(machine.self());
    BlockingWork.start(
        "member-check",
        () -> calls.ask(apis),
        _ -> {},
        e -> LOG.error("could not query the other members", e));
  }

  private void measureSpace() {
    var self = getContext().getSelf();
    BlockingWork.start(
        "store-space",
        store::space,
        it -> self.tell(new SpaceMeasured(it)),
        e -> LOG.error("could not read the size of etcd", e));
  }

  private EtcdInput input(LeadershipRequest request) {
    return switch (request) {
      case LeadershipRequest.Report(var local) -> new EtcdInput.LocalChanged(now(), local);
      case LeadershipRequest.Change(var change, var replyTo) -> {
        var id = nextId++;
        asked.put(id, replyTo);
        yield new EtcdInput.Propose(now(), id, change);
      }
      case LeadershipRequest.GiveUp(var successor, var walEnd, var because, var occasion, _) ->
          new EtcdInput.GiveUp(now(), successor, walEnd, because.or(() -> occasion));
      case LeadershipRequest.Resign() -> new EtcdInput.Resign(now());
      case LeadershipRequest.Force(_, var fetches) -> new EtcdInput.Force(now(), fetches);
    };
  }

  private void take(EtcdInput input) {
    failures.after(input).ifPresent(failures.current().isPresent() ? LOG::warn : LOG::info);
    var before = state;
    var step = machine.step(state, input);
    state = step.state();
    step.effects().forEach(this::perform);
    retime();
    if (!state.because().equals(before.because()) && !state.because().isEmpty()) {
      LOG.info("this member is not the leader: {}", state.because());
    }
    if (EtcdMachine.concernsLeaving(before, state, with.leaving())) {
      with.exit().tell(new EtcdMigration.EtcdState(state));
    }
    var view = machine.electionView(state, now());
    var byPatroni = state.memory().flatMap(it -> patroniFailovers.look(it.keys(), it.readAt()));
    with.node()
        .report()
        .set(Optional.of(new EtcdReport(failures.current(), waiting(), space, byPatroni)));
    failovers
        .look(state, view.lease(), now())
        .map(EtcdMigration.EtcdWon::new)
        .ifPresent(with.exit()::tell);
    if (!shown.equals(Optional.of(view))) {
      shown = Optional.of(view);
      with.exit().tell(new EtcdMigration.EtcdLeadership(view));
    }
    presence.update(state).map(EtcdMigration.EtcdMembers::new).ifPresent(with.exit()::tell);
    failsafe.show(machine.facts(state, now()));
    machine
        .failoverRequest(state, now())
        .ifPresent(it -> requests.carryOut(it.modified(), it.value().orElseThrow()));
  }

  private Optional<String> waiting() {
    return Optional.of(state.because())
        .filter(it -> state.role() instanceof EtcdRole.Following && !it.isEmpty());
  }

  private void perform(EtcdEffect effect) {
    switch (effect) {
      case EtcdEffect.Read() -> {
        call(
            EtcdCall.READ,
            () -> {
              var keys = store.read();
              return now -> new EtcdInput.KeysRead(now, keys);
            });
      }
      case EtcdEffect.Grant(var ttl) -> call(EtcdCall.LEASE, () -> grant(ttl));
      case EtcdEffect.Renew(var lease) ->
          call(
              EtcdCall.LEASE,
              () -> {
                var sentAt = now();
                var renewed = store.renew(lease);
                return now -> new EtcdInput.Renewed(now, sentAt, renewed);
              });
      case EtcdEffect.Confirm() ->
          call(
              EtcdCall.LEASE,
              () -> {
                var keys = store.read();
                return now -> new EtcdInput.Confirmed(now, keys);
              });
      case EtcdEffect.Write(var call, var write) -> {
        var whole = slots.addTo(write);
        call(
            call,
            () -> {
              var outcome = store.write(whole);
              return now -> new EtcdInput.Written(now, call, outcome);
            });
      }
      case EtcdEffect.QueryMembers(var apis) ->
          call(
              EtcdCall.ASK,
              () -> {
                var answers = calls.ask(apis);
                return now -> new EtcdInput.Answered(now, answers);
              });
      case EtcdEffect.CheckAgent(var member, var api) ->
          call(
              EtcdCall.CHANGE,
              () -> {
                // Twice, because the first call to a member may be slow.
                var responded =
                    IntStream.range(0, 2).anyMatch(_ -> !calls.ask(Map.of(member, api)).isEmpty());
                return now -> new EtcdInput.AgentChecked(now, member, responded);
              });
      case EtcdEffect.RequestFailsafe(var apis) -> letGoOn(apis);
      case EtcdEffect.Decided(var id, var verdict) ->
          Optional.ofNullable(asked.remove(id)).ifPresent(it -> it.tell(verdict));
    }
  }

  private Function<Duration, EtcdInput> grant(Duration ttl) throws EtcdCallException {
    try {
      var lease = store.grant(ttl);
      return now -> new EtcdInput.Granted(now, ttl, lease);
    } catch (EtcdCallException e) {
      if (!e.isFull()) {
        throw e;
      }
      var full = new EtcdWrite.Outcome.Full(String.valueOf(e.getMessage()));
      return now -> new EtcdInput.Written(now, EtcdCall.LEASE, full);
    }
  }

  private void letGoOn(Map<NodeId, String> apis) {
    var own = state.ownStatus().orElseThrow();
    var end = own.location().orElse(Lsn.ZERO);
    var note = new LeaderNote(own.node(), own.postgres(), own.apiUrl(), slots.positions(end));
    call(
        EtcdCall.FAILSAFE,
        () -> {
          var sentAt = now();
          var agreed = calls.requestFailsafe(apis, note);
          LOG.info(
              "etcd is unreachable (failsafe mode): asked {}; these confirm this leader: {}",
              apis,
              agreed);
          return now -> new EtcdInput.FailsafeAgreed(now, sentAt, agreed);
        });
  }

  /** A blocking call to etcd or to other members. */
  private interface Call {
    Function<Duration, EtcdInput> answer() throws EtcdCallException;
  }

  private void call(EtcdCall kind, Call call) {
    var self = getContext().getSelf();
    BlockingWork.start(
        "store-" + kind,
        call::answer,
        it -> self.tell(new Ended(it)),
        e -> {
          if (!(e instanceof EtcdCallException)) {
            LOG.error("a request to etcd failed unexpectedly", e);
          }
          var reason = Optional.ofNullable(e.getMessage()).orElse(e.toString());
          self.tell(new Ended(now -> new EtcdInput.CallFailed(now, kind, reason)));
        });
  }

  /** Applies the timeouts of a changed dynamic configuration. */
  private void retime() {
    var config =
        shown
            .map(ElectionView::lease)
            .flatMap(LeaseView::known)
            .map(ClusterRecord::config)
            .filter(it -> !it.equals(timedBy));
    if (config.isPresent()) {
      timedBy = config.get();
      machine = new EtcdMachine(machine.self(), timing(timedBy), machine.bootstrap());
    }
  }
}
