package dev.matriarch.actors.operation;

import dev.matriarch.actors.event.Event;
import dev.matriarch.backup.recovery.BackupBootstrap;
import dev.matriarch.backup.recovery.EmptyClusterCheck;
import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.data.Rewind;
import dev.matriarch.postgres.data.RewindLogin;
import dev.matriarch.postgres.data.UnfinishedCopy;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.health.ReachRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.ClusterVersion;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps each decision to the blocking work that carries it out. */
public final class Operations {
  private static final Logger LOG = LoggerFactory.getLogger(Operations.class);

  private final PostgresHost host;
  private final WalComparison comparison;
  private final Promotion promotion;
  private final Consumer<Guardian> watching;
  private final NodeInbox inbox;
  private final BooleanSupplier mayFollow;
  private final Latest<Rebuilding.Amount> copied = new Latest<>(Rebuilding.Amount.UNKNOWN);

  /** The end of this member's lease in milliseconds, read just before a primary is started. */
  private final AtomicLong deadlineMs = new AtomicLong();

  /** The election's current orders, which a running fetch polls. */
  private final Latest<ElectionOrders> orders = new Latest<>(ElectionOrders.NONE);

  /** The current upstream, which a running clone or rewind polls. */
  private final Latest<Optional<NodeId>> leader = new Latest<>(Optional.empty());

  private final FenceWork fence;
  private final Function<NodeId, WalBytes> walOf;
  private final WalKeeping keeping;
  private final RefusedRewinds refusedRewinds = new RefusedRewinds();
  private final FirstWalFile firstWalFile;
  private final ArchiveWaitWatch restores;
  private final RepositoryCatchUp catchUp;
  private final RepositoryRebuild repository;
  private final FenceReadiness readiness;
  private final FileInputs fileInputs;

  /**
   * @param watching gets the guardian of a server that is being started, on any thread
   * @param mayFollow asked by a clone or rewind before it starts the standby
   * @param walOf reads the WAL files of another member
   */
  public Operations(
      PostgresHost host,
      NodeInbox inbox,
      Consumer<Guardian> watching,
      BooleanSupplier mayFollow,
      Function<NodeId, WalBytes> walOf,
      Consumer<Event> events,
      Problems problems) {
    this.host = host;
    this.walOf = walOf;
    keeping = new WalKeeping(host, events);
    comparison = new WalComparison(host);
    promotion = new Promotion(host);
    this.watching = watching;
    this.inbox = inbox;
    this.mayFollow = mayFollow;
    fence = new FenceWork(host, watching);
    readiness = new FenceReadiness(fence);
    fileInputs = new FileInputs(host, inbox);
    firstWalFile = new FirstWalFile(host, problems);
    restores = new ArchiveWaitWatch(host);
    catchUp = new RepositoryCatchUp(host, inbox);
    repository = new RepositoryRebuild(rebuild(), leader::get, mayFollow, watching);
  }

  /**
   * The work for any decision but a stop.
   *
   * @param backlog what the previous primary had not archived, if known
   * @param unarchived see {@link StandbyLeaderOperations#starting}
   */
  public Supplier<OperationResult> prepare(
      Decision decision,
      NodeState node,
      Optional<ArchiveBacklog> backlog,
      Consumer<Integer> unarchived) {
    copied.set(Rebuilding.Amount.UNKNOWN);
    fileInputs.share(node);
    expectVersion(node);
    var work = inCluster(decision, node, backlog, unarchived);
    return switch (decision) {
      case Decision.Follow _ -> () -> notingStandby(fence.following(node, work));
      case Decision.StartStandby _, Decision.Rewind _, Decision.Configure _ ->
          () -> notingStandby(work.get());
      case Decision.Clone _, Decision.CloneFromBackup _ ->
          () -> {
            keeping.deleteIfObsolete(node);
            return notingStandby(filling(Operation.CLONE, work));
          };
      case Decision.Initialise _ -> () -> filling(Operation.INITDB, work);
      case Decision.Restore _ -> () -> filling(Operation.CUSTOM_BOOTSTRAP, work);
      case Decision.CompareWal _ -> () -> fence.afterComparison(node, work.get());
      case Decision.Promote it -> () -> fence.promoting(node.dynamic(), it.from(), work);
      case Decision.RecoverCrash _ ->
          () -> rebuild().recovering(() -> fence.recovering(node, work));
      default -> work;
    };
  }

  /** Runs work that creates the member's data, and keeps it away from the files of other data. */
  private OperationResult filling(Operation operation, Supplier<OperationResult> work) {
    Function<String, OperationResult> failure =
        it -> OperationResult.of(operation, new Outcome.Failed(it));
    try {
      new UnfinishedCopy(host.dataDir(), host.agentDir(), host.resources().mark()).unlinkForeign();
    } catch (IOException e) {
      return failure.apply("could not check the unfinished copy: " + e);
    }
    return host.walLocation().exclusively(work, failure);
  }

  /**
   * Notes that the data is a standby's. This is part of an operation, so that it cannot overwrite
   * the note of a promotion.
   */
  private OperationResult notingStandby(OperationResult result) {
    if (!(result.outcome() instanceof Outcome.Done)) {
      return result;
    }
    var file = host.promotionFile();
    var state = ControlFile.read(host.dataDir()).map(ControlData::state);
    var runsAsStandby = state.equals(Optional.of(ControlData.State.IN_ARCHIVE_RECOVERY));
    if (TimelineOwnership.notesNeverPromoted(file.read(), runsAsStandby)
        && file.write(TimelineOwnership.NEVER_PROMOTED) instanceof Outcome.Failed(var reason)) {
      LOG.warn("{}", reason);
    }
    return result;
  }

  /** The work for this kind of cluster: a standby leader follows the source. */
  private Supplier<OperationResult> inCluster(
      Decision decision,
      NodeState node,
      Optional<ArchiveBacklog> backlog,
      Consumer<Integer> unarchived) {
    if (node.ownSource().isEmpty()) {
      return work(decision, node, backlog);
    }
    var source =
        new StandbyLeaderOperations(
            host,
            node,
            node.ownSource().get(),
            rebuild(),
            refusedRewinds,
            leader::get,
            mayFollow,
            watching);
    var work = source.of(decision).orElseGet(() -> work(decision, node, backlog));
    return decision instanceof Decision.StartStandby
        ? () -> source.starting(work, unarchived)
        : work;
  }

  private Supplier<OperationResult> bootstrap(Operation operation, Supplier<Outcome> work) {
    return plain(
        operation,
        () ->
            SettingsWarnings.bootstrapObstacle(host.agent())
                .<Outcome>map(Outcome.Failed::new)
                .orElseGet(work));
  }

  private Supplier<OperationResult> work(
      Decision decision, NodeState node, Optional<ArchiveBacklog> backlog) {
    var dynamic = node.dynamic();

    return switch (decision) {
      case Decision.Initialise _ ->
          bootstrap(
              Operation.INITDB,
              () ->
                  EmptyClusterCheck.obstacle(host, dynamic)
                      .<Outcome>map(Outcome.Failed::new)
                      .orElseGet(() -> host.initialise(dynamic, deadlineMs::get, watching)));
      case Decision.Restore _ ->
          bootstrap(
              Operation.CUSTOM_BOOTSTRAP,
              () ->
                  host.agent().bootstrap().method() instanceof BootstrapMethod.FromBackup source
                      ? new BackupBootstrap(host, source).run(dynamic)
                      : host.restore(dynamic));
      case Decision.StartPrimary(var timeline, _) ->
          () -> new PrimaryStart(host, deadlineMs::get, watching).run(timeline, node);
      case Decision.StartStandby(var upstream, _) when upstream.isEmpty() && node.isSynchronous() ->
          () -> fence.start(dynamic);
      case Decision.StartStandby(var upstream, _) -> {
        var source = upstream.flatMap(it -> Upstream.of(node, it));
        yield plain(Operation.START_STANDBY, () -> host.startStandby(dynamic, source, watching));
      }
      case Decision.Promote promote -> {
        var synchronous = node.isSynchronous();

        Supplier<Promote.Result> run =
            () -> promotion.run(promote, node, backlog, fence.handOver());
        yield () ->
            promotion
                .refusal(dynamic)
                .map(Operations::refused)
                .orElseGet(() -> restores.promoting(synchronous, () -> promote(run)));
      }
      case Decision.Follow(var leader, var confirms, _) -> {
        var begins = FirstWalFile.isToCome(node, leader);
        yield behind(
            Operation.FOLLOW,
            node,
            leader,
            it ->
                confirms ? host.follow(dynamic, it, begins) : host.followUnconfirming(dynamic, it));
      }

      case Decision.Configure _ -> {
        var limit = RestoreLimit.behind(node.record());
        yield plain(Operation.CONFIGURE, () -> host.configure(dynamic, limit));
      }
      case Decision.RecoverCrash _ -> plain(Operation.CRASH_RECOVERY, rebuild()::recoverCrash);
      case Decision.CompareWal(var leader, _) ->
          Upstream.of(node, leader)
              .map(it -> comparison.with(it, node.timeline(), node))
              .orElseGet(
                  () -> plain(Operation.COMPARE_WAL, () -> OperationResult.addressUnknown(leader)));
      case Decision.Rewind(var leader, _) -> rewind(node, leader, dynamic);
      case Decision.Clone wanted -> {
        var behind = wanted.leader();
        var rebuild = rebuild();
        var nearby =
            node.work()
                .rebuilding()
                .map(Rebuilding::source)
                .filter(it -> !it.equals(behind))
                .flatMap(it -> Upstream.of(node, it));
        var clone =
            behind(
                Operation.CLONE,
                node,
                behind,
                it ->
                    rebuild.copy(
                        dynamic,
                        host.agent().scripts().replicaMethods(),
                        Stream.concat(nearby.stream(), Stream.of(it)).toList(),
                        leader::get,
                        mayFollow,
                        watching));
        // A reinitialization was checked when requested, and replaced data says nothing about the
        // size.
        var against = new OperationResult.Against(behind, node.term());
        var fits = wanted.ofLeader() && wanted.method() != Decision.Clone.Method.DELTA;
        yield () ->
            repository
                .attempt(wanted, node, () -> fits ? Optional.empty() : refusalOfClone(against))
                .orElseGet(clone);
      }
      case Decision.CloneFromBackup _ -> {
        var limit = RestoreLimit.behind(node.record());
        var clone =
            new CloneFromBackup(
                host,
                dynamic,
                host.agent().scripts().withoutLeader(),
                limit,
                () -> leader.get().isPresent());
        yield plain(Operation.CLONE, () -> clone.run(mayFollow, watching));
      }
      case Decision.Fence _ -> () -> restores.fencing(() -> fence.fence(dynamic));
      case Decision.Fetch(var fetch, _) -> fetch(node, fetch, dynamic);
      case Decision.AssignDataId(var number, _) -> () -> takeIncarnation(number);
      case Decision.Stop _,
          Decision.Stay _,
          Decision.Identify _,
          Decision.ReleaseLease _,
          Decision.Resign _ ->
          throw new IllegalStateException("no operation: " + decision);
    };
  }

  private Optional<OperationResult> refusalOfClone(OperationResult.Against against) {
    var refusal = rebuild().refusal(against);
    return refusal.isPresent() && keeping.makeRoomForClone() ? rebuild().refusal(against) : refusal;
  }

  public Supplier<OperationResult> stop(StopMode mode, NodeState node) {
    return () -> new Shutdown(host, inbox, node).run(mode);
  }

  /** The fence that these operations use. Blocks while it is in use. */
  public StandbyFence fenceWith(Tools tools) {
    return fence.fenceWith(tools);
  }

  /** The progress of the clone or rewind. */
  public Rebuilding.Amount copied() {
    return copied.get();
  }

  private Rebuild rebuild() {
    return new Rebuild(host, copied::set);
  }

  /** Starts the background work around operations. Called after each decision. */
  public void turn(NodeState node, Duration now) {
    firstWalFile.look(node, now);
    restores.look(node, now);
    catchUp.look(node);
    repository.look(node);
    readiness.look(node, now);
    fileInputs.look(node, now);
  }

  /** Called with each change of the leadership and each renewal of the lease. */
  public void heard(NodeState node) {
    orders.set(node.orders());
    host.resources().generation().set(node.record().flatMap(ClusterRecord::generation));
    expectVersion(node);
    leader.set(node.upstream());
    if (node.lease() instanceof LeaseView.Mine(_, var until, _)) {
      deadlineMs.set(until.toMillis());
    }
  }

  private void expectVersion(NodeState node) {
    host.resources()
        .tools()
        .expect(ClusterVersion.major(node.record(), node.members().all().values()));
  }

  private Supplier<OperationResult> fetch(
      NodeState node, ElectionOrders.Fetch fetch, DynamicSettings dynamic) {
    var source = Upstream.of(node, fetch.from());
    var files =
        node.members()
            .of(fetch.from())
            .filter(it -> ReachRules.fetchesThroughAgent(node, it))
            .map(it -> walOf.apply(it.node()));
    return () ->
        source
            .map(it ->
                fence.fetch(
                    dynamic,
                    it,
                    files,
                    fetch.upTo(),
                    () -> orders.get().fetch().equals(Optional.of(fetch))))
            .orElseGet(() ->
                OperationResult.of(Operation.FETCH, OperationResult.addressUnknown(fetch.from())));
  }

  /** With its ID the data confirms commits again, which kept WAL would not have. */
  private OperationResult takeIncarnation(long number) {
    try {
      host.keptWal().delete();
    } catch (IOException e) {
      return OperationResult.of(
          Operation.TAKE_INCARNATION,
          new Outcome.Failed("could not delete %s: %s".formatted(host.keptWal().directory(), e)));
    }
    var written = host.incarnationFile().write(number);
    return new OperationResult(
        Operation.TAKE_INCARNATION,
        written,
        written instanceof Outcome.Done
            ? new Learned.DataIdAssigned(number)
            : new Learned.Nothing());
  }

  private static Supplier<OperationResult> plain(Operation operation, Supplier<Outcome> work) {
    return () -> OperationResult.of(operation, work.get());
  }

  private interface FromLeader {
    Outcome with(Upstream upstream);
  }

  private static Supplier<OperationResult> behind(
      Operation operation, NodeState node, NodeId leader, FromLeader work) {
    return Upstream.of(node, leader)
        .map(upstream -> plain(operation, () -> work.with(upstream)))
        .orElseGet(() -> plain(operation, () -> OperationResult.addressUnknown(leader)));
  }

  /** A pre_promote script that was canceled, after a lost lease or at shutdown, has not refused. */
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

  /** Stops the server after a promotion that failed or may still complete unsupervised. */
  private Outcome stopped(String why) {
    // Clear the interrupt, so that the stop completes after a cancellation too.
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

  private Supplier<OperationResult> rewind(NodeState node, NodeId source, DynamicSettings dynamic) {
    var upstream = Upstream.of(node, source);
    var timeline = node.timeline();
    var against = new OperationResult.Against(source, node.term());
    var rebuild = rebuild();
    return () ->
        upstream
            .map(it ->
                refusedRewinds.after(
                    rebuild.rewind(
                        dynamic,
                        it,
                        timeline,
                        leader::get,
                        mayFollow,
                        watching,
                        () -> keeping.beforeRewind(node, it)),
                    new RewindLogin(it.logins(host.agent(), dynamic), it.postgres()),
                    node.term(),
                    HostClock.now()))
            .map(it -> rewound(it, against))
            .orElseGet(
                () -> OperationResult.of(Operation.REWIND, OperationResult.addressUnknown(source)));
  }

  static OperationResult rewound(Rewind.Result result, OperationResult.Against against) {
    return switch (result) {
      case Rewind.Result.NotRequired() ->
          new OperationResult(
              Operation.REWIND,
              new Outcome.Done("no rewind required"),
              new Learned.WalCompared(Rejoin.FOLLOW, against, Optional.empty()));
      case Rewind.Result.Done(var detail) ->
          OperationResult.of(Operation.REWIND, new Outcome.Done(detail));
      case Rewind.Result.TryAgain(var why) ->
          new OperationResult(
              Operation.REWIND,
              new Outcome.Failed(why),
              new Learned.WalCompared(Rejoin.REWIND, against, Optional.of(why)));
      case Rewind.Result.Refused(var why) -> rewound(new Rewind.Result.TryAgain(why), against);
      case Rewind.Result.Cannot(var why) ->
          new OperationResult(
              Operation.REWIND,
              new Outcome.Failed(why),
              new Learned.WalCompared(Rejoin.CLONE, against, Optional.of(why)));
      case Rewind.Result.Broken(var why) ->
          OperationResult.of(Operation.REWIND, new Outcome.Failed(why));
    };
  }
}
