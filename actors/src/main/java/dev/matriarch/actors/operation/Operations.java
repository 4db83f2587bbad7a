package dev.matriarch.actors.operation;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.Script;
import dev.matriarch.actors.postgres.Upstream;
import dev.matriarch.actors.postgres.data.Promote;
import dev.matriarch.actors.postgres.data.Rewind;
import dev.matriarch.actors.postgres.guardian.Guardian;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.actors.postgres.os.ProcessId;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.postgres.process.RunningPostmaster;
import dev.matriarch.actors.state.FollowGate;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.OperationResult;
import dev.matriarch.actors.state.OperationResult.Learned;
import dev.matriarch.actors.state.PrimaryNeeds;
import dev.matriarch.actors.state.SwitchoverOrder;
import dev.matriarch.actors.upkeep.Unguarded;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.SourceRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes of each decision the piece of blocking work that carries it out. */
public final class Operations implements Unguarded {
  /**
   * How long standbys may take to receive the last WAL. In synchronous mode enough of them have all
   * that was acknowledged.
   */
  private static final Duration DRAIN_SYNCHRONOUS = Duration.ofSeconds(1);

  private static final Duration DRAIN_ASYNCHRONOUS = Duration.ofSeconds(5);
  private static final Duration PREPARE_EVERY = Duration.ofSeconds(5);

  /** Not at once after an operation: clients may be waiting for what it began. */
  private static final Duration PREPARE_AGAIN = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(Operations.class);

  private final PostgresHost host;
  private final WalComparison comparison;
  private final Promotion promotion;
  private final Consumer<Guardian> watching;
  private final Consumer<ControlData> written;

  /** The end of the own lease in milliseconds; read at the last moment by a start. */
  private final AtomicLong deadlineMs = new AtomicLong();

  /** What the election wants now; a fetch looks at it all the time. */
  private final Latest<ElectionOrders> orders = new Latest<>(ElectionOrders.NONE);

  /** Who leads now; a copy and a rewind look at it all the time. */
  private final Latest<Optional<NodeId>> leader = new Latest<>(Optional.empty());

  private final FenceWork fence;
  private final FirstWalFile firstWalFile;
  private final RestoreWatch restores;
  private Duration fencePreparedAt = Duration.ZERO;
  private long operations;
  private final AtomicLong preparedSince = new AtomicLong(-1);

  /** The settings whose parameters PostgreSQL was asked about last. */
  private Optional<DynamicSettings> tried = Optional.empty();

  /**
   * @param watching gets the guardian of a server that is being started, on any thread
   * @param written see {@link dev.matriarch.actors.postgres.process.DrainingStop}; on any thread
   */
  public Operations(PostgresHost host, Consumer<Guardian> watching, Consumer<ControlData> written) {
    this.host = host;
    comparison = new WalComparison(host);
    promotion = new Promotion(host);
    this.watching = watching;
    this.written = written;
    fence = new FenceWork(host, watching);
    firstWalFile = new FirstWalFile(host);
    restores = new RestoreWatch(host);
  }

  /** The work for a decision, with all that it needs of {@code knowledge} taken along. */
  public Supplier<OperationResult> prepare(
      Decision decision, NodeState knowledge, FollowGate gate) {
    if (knowledge.election().lease() instanceof LeaseView.Mine(_, var until, _)) {
      deadlineMs.set(until.toMillis());
    }
    var dynamic = knowledge.dynamic();
    var names = PrimaryNeeds.standbyNames(knowledge);
    return switch (decision) {
      case Decision.Initialise _ ->
          plain(Operation.INITIALISE, () -> host.initialise(dynamic, deadlineMs::get, watching));
      case Decision.Restore _ -> plain(Operation.RESTORE, () -> host.restore(dynamic));
      case Decision.StartPrimary _ -> {
        var atRestart = PrimaryNeeds.atRestart(knowledge);
        yield plain(
            Operation.START_PRIMARY,
            () -> {
              var last = host.site().synchrony().forConfiguration();
              return host.startPrimary(
                  dynamic, last.map(atRestart).orElse(names), deadlineMs::get, watching);
            });
      }
      case Decision.StartStandby(var upstream, _)
          when upstream.isEmpty() && knowledge.isSynchronous() ->
          () -> fence.start(dynamic);
      case Decision.StartStandby(var upstream, _) -> {
        var source = upstream.flatMap(knowledge::upstreamOf);
        yield plain(Operation.START_STANDBY, () -> host.startStandby(dynamic, source, watching));
      }
      case Decision.Promote promote -> {
        var slots = PrimaryNeeds.slots(knowledge);
        var synchronous = knowledge.isSynchronous();
        var backlog = knowledge.archiveBacklog();
        Supplier<Promote.Result> run =
            () -> promotion.run(promote, names, slots, backlog, fence.handOver());
        yield () ->
            promotion
                .refusal(dynamic)
                .map(Operations::refused)
                .orElseGet(() -> restores.promoting(synchronous, () -> promote(run)));
      }
      case Decision.Follow(var leader, _) -> {
        var begins = FirstWalFile.isToCome(knowledge, leader);
        yield behind(Operation.FOLLOW, knowledge, leader, it -> host.follow(dynamic, it, begins));
      }
      case Decision.Stop(var immediate, _)
          when !immediate
              && knowledge.tasks().handover().filter(SwitchoverOrder::isDue).isPresent() -> {
        var drain = drain(knowledge);
        var sent = knowledge.tasks().handover().get().when() == SwitchoverOrder.Moment.ONCE_SENT;
        yield inOrder(dynamic, () -> host.stopDraining(drain, sent, written));
      }
      case Decision.Stop(var immediate, _)
          when !immediate && knowledge.writes().verdict() instanceof WritePathVerdict.Leave ->
          stopping(host::stopSick);
      case Decision.Stop(var immediate, _)
          when !immediate && knowledge.writes().verdict() instanceof WritePathVerdict.Restart -> {
        var drain = drain(knowledge);
        yield inOrder(dynamic, () -> host.stopDraining(drain, true, _ -> {}));
      }
      case Decision.Stop(var immediate, _) ->
          immediate ? stopping(() -> host.stop(true)) : inOrder(dynamic, () -> host.stop(false));
      case Decision.Configure _ -> {
        var limit = RestoreLimit.behind(knowledge.election().lease().known());
        yield plain(Operation.CONFIGURE, () -> host.configure(dynamic, limit));
      }
      case Decision.RecoverCrash _ ->
          plain(Operation.CRASH_RECOVERY, rebuild(knowledge)::recoverCrash);
      case Decision.Judge(var leader, _) -> comparison.with(leader, knowledge, dynamic);
      case Decision.Rewind(var leader, _) -> rewind(knowledge, leader, dynamic, gate);
      case Decision.Clone(var behind, var ofLeader, _) -> {
        var rebuild = rebuild(knowledge);
        var nearby = ofLeader ? Optional.<Upstream>empty() : copied(knowledge);
        yield behind(
            Operation.CLONE,
            knowledge,
            behind,
            it ->
                rebuild.copy(
                    dynamic,
                    Stream.concat(nearby.stream(), Stream.of(it)).toList(),
                    leader::get,
                    gate,
                    watching));
      }
      case Decision.CloneFromBackup _ -> {
        var limit = RestoreLimit.behind(knowledge.election().lease().known());
        var clone = new CloneFromBackup(host, dynamic, limit, () -> leader.get().isPresent());
        yield plain(Operation.CLONE, () -> clone.run(gate, watching));
      }
      case Decision.Fence _ -> () -> restores.fencing(() -> fence.fence(dynamic));
      case Decision.Fetch(var fetch, _) -> fetch(knowledge, fetch, dynamic);
      case Decision.TakeIncarnation(var number, _) -> () -> takeIncarnation(number);
      case Decision.Stay _, Decision.Identify _, Decision.GiveUp _, Decision.Resign _ ->
          throw new IllegalStateException("no operation: " + decision);
    };
  }

  /** The member that is copied in the leader's place, if there is one for that. */
  private static Optional<Upstream> copied(NodeState knowledge) {
    var source =
        SourceRules.copied(
                knowledge.self(), knowledge.timeline(), knowledge.members().all().values())
            .flatMap(knowledge::upstreamOf);
    source.ifPresent(it -> knowledge.work().copiesFrom(it.node()));
    return source;
  }

  private Rebuild rebuild(NodeState knowledge) {
    return new Rebuild(host, knowledge.work()::copied);
  }

  private static Duration drain(NodeState knowledge) {
    return knowledge.isSynchronous() ? DRAIN_SYNCHRONOUS : DRAIN_ASYNCHRONOUS;
  }

  /** Called at every turn: what is done beside operations, or between them. */
  public void turn(NodeState knowledge, Duration now) {
    firstWalFile.look(knowledge, now);
    restores.look(knowledge, now);
    keepReadyToFence(knowledge, now);
    tryParameters(knowledge.dynamic());
    admitMembers(knowledge, now);
  }

  /** A member that has joined or moved may need lines in {@code pg_hba.conf}. */
  private void admitMembers(NodeState knowledge, Duration now) {
    var hosts = new HashMap<>(host.agent().otherHosts());
    knowledge.members().addresses().forEach((node, at) -> hosts.put(node, at.host()));
    hosts.keySet().removeAll(knowledge.members().witnesses());
    hosts.remove(knowledge.self());
    if (host.site().members().update(Set.copyOf(hosts.values()), now)) {
      var _ = knowledge.asked(NodeTask.CONFIGURE);
    }
  }

  /** Whenever they are new: clients may wait when the server has to start or to follow another. */
  private void tryParameters(DynamicSettings dynamic) {
    if (!tried.equals(Optional.of(dynamic))) {
      tried = Optional.of(dynamic);
      Thread.ofVirtual().name("parameters").start(() -> host.tryParameters(dynamic));
    }
  }

  /**
   * On a standby whose promise may have to be a fence. An operation may have ended the server that
   * it was prepared with.
   */
  private void keepReadyToFence(NodeState knowledge, Duration now) {
    if (knowledge.work().busy().isPresent()) {
      operations++;
      fencePreparedAt = now;
      return;
    }
    var every = preparedSince.get() == operations ? PREPARE_EVERY : PREPARE_AGAIN;
    if (now.minus(fencePreparedAt).compareTo(every) >= 0
        && knowledge.isSynchronous()
        && knowledge.instance(now) instanceof Instance.Standby) {
      fencePreparedAt = now;
      var dynamic = knowledge.dynamic();
      var operation = operations;
      Thread.ofVirtual()
          .name("prepare-fence")
          .start(() -> preparedSince.set(fence.prepare(dynamic) ? operation : -1));
    }
  }

  /** Called with all that the election orders, and with each leader. */
  public void heard(ElectionOrders newest, Optional<NodeId> newestLeader) {
    orders.set(newest);
    leader.set(newestLeader);
  }

  private Supplier<OperationResult> fetch(
      NodeState knowledge, ElectionOrders.Fetch fetch, DynamicSettings dynamic) {
    var source = knowledge.upstreamOf(fetch.from());
    return () ->
        source
            .map(it ->
                fence.fetch(
                    dynamic,
                    it,
                    fetch.upTo(),
                    () -> orders.get().fetch().equals(Optional.of(fetch))))
            .orElseGet(
                () -> OperationResult.of(Operation.FETCH, OperationResult.unheard(fetch.from())));
  }

  private OperationResult takeIncarnation(long number) {
    var written = host.incarnationFile().write(number);
    return new OperationResult(
        Operation.TAKE_INCARNATION,
        written,
        written instanceof Outcome.Done ? new Learned.Numbered(number) : new Learned.Nothing());
  }

  /** A later end of the lease, for a start that is under way. */
  public void renewed(Duration until) {
    deadlineMs.set(until.toMillis());
  }

  @Override
  public void stopNow(boolean immediate) {
    Thread.ofVirtual().name("stop-now").start(() -> host.stop(immediate));
  }

  @Override
  public void adopt(ProcessId postmaster, Optional<Long> deadline, Consumer<String> failed) {
    BlockingWork.start(
        "adopt",
        () -> Guardian.adopt(host.site().guardian(), postmaster, deadline),
        adopted -> {
          switch (adopted) {
            case Guardian.Start.Watching(var guardian) -> watching.accept(guardian);
            case Guardian.Start.NotStarted(var reason) -> failed.accept(reason);
          }
        },
        e -> failed.accept("unexpected error: " + e));
  }

  private static Supplier<OperationResult> plain(Operation operation, Supplier<Outcome> work) {
    return () -> OperationResult.of(operation, work.get());
  }

  /** What has to end at once does not wait for the operator's program. */
  private Supplier<OperationResult> inOrder(DynamicSettings dynamic, Supplier<Outcome> work) {
    return stopping(() -> {
      Script.of(host.agent(), dynamic, ScriptSettings::beforeStop).ifPresent(this::beforeStop);
      return work.get();
    });
  }

  private void beforeStop(Script script) {
    var name = script.words().getFirst();
    script
        .problem(host.settings().pgCtlTimeout())
        .ifPresentOrElse(
            it -> LOG.warn("before_stop: {} {}; stopping PostgreSQL anyway", name, it),
            () -> LOG.info("before_stop: {} completed", name));
  }

  private Supplier<OperationResult> stopping(Supplier<Outcome> work) {
    return () -> {
      var outcome = work.get();
      var held = outcome instanceof Outcome.Done && RunningPostmaster.isHeld(host.dataDir());
      return new OperationResult(
          Operation.STOP, outcome, held ? new Learned.Held() : new Learned.Nothing());
    };
  }

  private interface FromLeader {
    Outcome with(Upstream upstream);
  }

  private static Supplier<OperationResult> behind(
      Operation operation, NodeState knowledge, NodeId leader, FromLeader work) {
    return knowledge
        .upstreamOf(leader)
        .map(upstream -> plain(operation, () -> work.with(upstream)))
        .orElseGet(() -> plain(operation, () -> OperationResult.unheard(leader)));
  }

  /**
   * A program that was ended early, for a lease that was lost or an agent that stops, says nothing.
   */
  private static OperationResult refused(String why) {
    var learned =
        Thread.currentThread().isInterrupted() ? new Learned.Nothing() : new Learned.Refused(why);
    return new OperationResult(Operation.PROMOTE, new Outcome.Failed(why), learned);
  }

  private OperationResult promote(Supplier<Promote.Result> run) {
    try {
      return OperationResult.of(Operation.PROMOTE, promoted(run.get()));
    } catch (RuntimeException | Error e) {
      return OperationResult.of(Operation.PROMOTE, stopped("unexpected error: " + e));
    }
  }

  private Outcome promoted(Promote.Result result) {
    return switch (result) {
      case Promote.Result.Promoted(var on, var took) ->
          new Outcome.Done("now on timeline %d, took %d ms".formatted(on, took.toMillis()));
      case Promote.Result.NotPromoted(var why) -> new Outcome.Failed(why);
      case Promote.Result.Pending(var why) -> stopped(why);
      case Promote.Result.WrongTimeline(var why) -> stopped(why);
    };
  }

  /** A promotion that may still happen, or that went wrong, must not be left to itself. */
  private Outcome stopped(String why) {
    // A cancelled promotion is stopped to the end as well.
    var cancelled = Thread.interrupted();
    var stop = host.stop(true);
    if (cancelled) {
      Thread.currentThread().interrupt();
    }
    return new Outcome.Failed(
        switch (stop) {
          case Outcome.Done _ -> why + "; PostgreSQL was stopped";
          case Outcome.Failed(var reason) -> why + "; could not stop PostgreSQL: " + reason;
        });
  }

  // --- against the leader's WAL -----------------------------------------------------------------

  private Supplier<OperationResult> rewind(
      NodeState knowledge, NodeId source, DynamicSettings dynamic, FollowGate gate) {
    var upstream = knowledge.upstreamOf(source);
    var timeline = knowledge.election().lease().known().map(it -> it.timeline()).orElse(0);
    var against = new OperationResult.Against(source, knowledge.term());
    var rebuild = rebuild(knowledge);
    return () ->
        upstream
            .map(it -> rebuild.rewind(dynamic, it, timeline, leader::get, gate, watching))
            .map(it -> rewound(it, against))
            .orElseGet(() -> OperationResult.of(Operation.REWIND, OperationResult.unheard(source)));
  }

  private static OperationResult rewound(Rewind.Result result, OperationResult.Against against) {
    return switch (result) {
      case Rewind.Result.NotRequired() ->
          new OperationResult(
              Operation.REWIND,
              new Outcome.Done("no rewind required"),
              new Learned.Judged(Rejoin.FOLLOW, against, Optional.empty()));
      case Rewind.Result.Done(var detail) ->
          OperationResult.of(Operation.REWIND, new Outcome.Done(detail));
      case Rewind.Result.TryAgain(var why) ->
          new OperationResult(
              Operation.REWIND,
              new Outcome.Failed(why),
              new Learned.Judged(Rejoin.REWIND, against, Optional.of(why)));
      case Rewind.Result.Cannot(var why) ->
          new OperationResult(
              Operation.REWIND,
              new Outcome.Failed(why),
              new Learned.Judged(Rejoin.CLONE, against, Optional.of(why)));
      case Rewind.Result.Broken(var why) ->
          OperationResult.of(Operation.REWIND, new Outcome.Failed(why));
    };
  }
}
