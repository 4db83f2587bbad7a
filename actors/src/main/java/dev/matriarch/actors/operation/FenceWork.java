package dev.matriarch.actors.operation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.UpstreamConnection;
import dev.matriarch.postgres.fence.FetchWal;
import dev.matriarch.postgres.fence.FollowRepair;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.repair.RunningStandbyRules;
import dev.matriarch.protocol.repair.StoppedServerRules;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Fences the local standby and lets it fetch WAL, for the supervisor's operations. It keeps the
 * connections that a fence needs open: logging in takes longer than the fence.
 */
final class FenceWork {
  /** A fetch fails after this time without progress. Its source was reachable a moment ago. */
  private static final Duration FETCH_STANDSTILL = Duration.ofSeconds(10);

  private final PostgresHost host;
  private final Consumer<Guardian> watching;
  private final ReentrantLock inUse = new ReentrantLock();

  @GuardedBy("inUse")
  private Optional<StandbyFence> fence = Optional.empty();

  /** The binaries with which the fence starts PostgreSQL. A major upgrade changes them. */
  @GuardedBy("inUse")
  private Optional<PgBinaries> binaries = Optional.empty();

  /** The fence reads it on a thread of its own, while its caller holds the lock. */
  private volatile Optional<DynamicSettings> settings = Optional.empty();

  FenceWork(PostgresHost host, Consumer<Guardian> watching) {
    this.host = host;
    this.watching = watching;
  }

  OperationResult fence(DynamicSettings dynamic) {
    return fence(Operation.FENCE, dynamic);
  }

  /**
   * Starts a fenced standby, and measures the end of its WAL. This is faster than fencing it
   * afterward, because it is known to have had no upstream since its start.
   */
  OperationResult start(DynamicSettings dynamic) {
    // Changes of this member's configuration file take effect with this start.
    var written = host.configureFenced(dynamic);
    return written instanceof Outcome.Failed
        ? OperationResult.of(Operation.START_STANDBY, written)
        : fence(Operation.START_STANDBY, dynamic);
  }

  private OperationResult fence(Operation operation, DynamicSettings dynamic) {
    inUse.lock();
    try {
      return switch (of(dynamic)) {
        case Made.Missing(var reason) -> failed(operation, reason);
        case Made.Ready(var ready) -> result(operation, ready.fence(StandbyFence.Limits.DEFAULT));
      };
    } finally {
      inUse.unlock();
    }
  }

  /**
   * Fetches WAL from a standby that is ahead.
   *
   * @param files are read instead of streaming, if present
   * @param allowed whether the election still wants the fetch
   */
  OperationResult fetch(
      DynamicSettings dynamic,
      Upstream from,
      Optional<WalBytes> files,
      Position upTo,
      BooleanSupplier allowed) {
    var _ = PgPass.restore(host.settings()); // the login may need no password
    inUse.lock();
    try {
      return switch (of(dynamic)) {
        case Made.Missing(var reason) -> failed(Operation.FETCH, reason);
        case Made.Ready(var ready) -> {
          var fetch = new FetchWal(ready, StandbyFence.Limits.DEFAULT);
          var fetched =
              files.isPresent()
                  ? fetch.copy(files.get(), upTo, allowed)
                  : fetch.run(
                      new UpstreamConnection(host).plainConninfo(dynamic, from),
                      upTo,
                      allowed,
                      FETCH_STANDSTILL);
          yield switch (fetched) {
            case FetchWal.Result.Fetched(var fenced) ->
                new OperationResult(
                    Operation.FETCH,
                    result(Operation.FETCH, fenced).outcome(),
                    new Learned.Measured(
                        fenced.position(), fenced.atRecordBoundary(), Optional.of(upTo)));
            case FetchWal.Result.NotFetched(var why, var fenced) ->
                new OperationResult(Operation.FETCH, new Outcome.Failed(why), learned(fenced));
          };
        }
      };
    } finally {
      inUse.unlock();
    }
  }

  /** Recovers a crashed primary, by {@code asPrimary} or by a start as a standby. */
  OperationResult recovering(NodeState node, Supplier<OperationResult> asPrimary) {
    if (!recoversAsStandby(node)) {
      return asPrimary.get();
    }
    var started = start(node.dynamic());
    return new OperationResult(Operation.CRASH_RECOVERY, started.outcome(), started.learned());
  }

  private boolean recoversAsStandby(NodeState node) {
    try {
      var end = new WalFiles(host.dataDir()).end(Optional.empty()).position();
      return StoppedServerRules.recoversAsStandby(end, node.record());
    } catch (IOException e) {
      return false; // crash recovery reports the damage
    }
  }

  /** Runs {@code follow} once the standby would stream from exactly its position. */
  OperationResult following(NodeState node, Supplier<OperationResult> follow) {
    return repairToFollow(node) instanceof Outcome.Failed(var reason)
        ? failed(Operation.FOLLOW, reason)
        : follow.get();
  }

  /**
   * Repairs a standby that does not stream although it has not diverged. The repair removes the
   * upstream, which the next decision sets again.
   */
  OperationResult afterComparison(NodeState node, OperationResult compared) {
    var hasUpstream = node.postgres().standby().filter(it -> !it.upstream().isEmpty()).isPresent();
    var stall = node.rejoining().stall();
    return compared.learned() instanceof Learned.WalCompared found
            && RunningStandbyRules.checksAgain(found, hasUpstream, stall, HostClock.now())
            && FollowRepair.needed(host.dataDir(), reached(node), node.record()).isPresent()
        ? new OperationResult(
            Operation.COMPARE_WAL, repairToFollow(node), new Learned.Repaired(found))
        : compared;
  }

  private Outcome repairToFollow(NodeState node) {
    if (node.readings().tags().noStream()) {
      return new Outcome.Done("the standby does not stream");
    }
    inUse.lock();
    try {
      return switch (of(node.dynamic())) {
        case Made.Missing(var reason) -> new Outcome.Failed(reason);
        case Made.Ready(var ready) ->
            ready.prepareToFollow(StandbyFence.Limits.DEFAULT, reached(node), node.record());
      };
    } finally {
      inUse.unlock();
    }
  }

  private static Optional<Position> reached(NodeState node) {
    return node.data()
        .measured()
        .or(() ->
            node.postgres()
                .standby()
                .flatMap(it -> it.replayed().map(lsn -> new Position(it.timeline(), lsn))));
  }

  /**
   * Runs {@code promote} once the standby has left any timeline of which it has no record. Only a
   * standby that the election has not fenced can have one.
   */
  OperationResult promoting(DynamicSettings dynamic, int from, Supplier<OperationResult> promote) {
    if (!new WalFiles(host.dataDir()).hasTimelineAfter(from)) {
      return promote.get();
    }
    var before = RunningPostmaster.find(host.dataDir());
    var fenced = fence(dynamic);
    if (fenced.outcome() instanceof Outcome.Failed(var reason)) {
      return failed(Operation.PROMOTE, reason);
    }
    // After a restart the promotion is decided again, once the new guardian knows the lease.
    return before.filter(it -> it.process().alive()).isPresent() ? promote.get() : fenced;
  }

  /**
   * Opens the fence's connections in advance, unless the fence is in use.
   *
   * @return whether they are open
   */
  boolean prepare(DynamicSettings dynamic) {
    if (!inUse.tryLock()) {
      return false;
    }
    try {
      return of(dynamic) instanceof Made.Ready(var ready) && ready.prepare();
    } finally {
      inUse.unlock();
    }
  }

  /** The superuser's connection, for a promotion; empty if there is none. */
  Optional<Connection> handOver() {
    inUse.lock();
    try {
      // A fence that was only rehearsed has no sessions.
      return settings.isPresent() ? fence.flatMap(StandbyFence::takeConnection) : Optional.empty();
    } finally {
      inUse.unlock();
    }
  }

  private sealed interface Made {
    record Ready(StandbyFence fence) implements Made {}

    record Missing(String reason) implements Made {}
  }

  @GuardedBy("inUse")
  private Made of(DynamicSettings dynamic) {
    settings = Optional.of(dynamic);
    return switch (host.resources().tools().find()) {
      case PostgresInstallation.Search.Missing(var reason) ->
          fence.<Made>map(Made.Ready::new).orElse(new Made.Missing(reason));
      case PostgresInstallation.Search.Found(var tools) -> new Made.Ready(fenceWith(tools));
    };
  }

  /** The fence of failovers and of their rehearsals. */
  StandbyFence fenceWith(Tools tools) {
    inUse.lock();
    try {
      if (!binaries.equals(Optional.of(tools.binaries()))) {
        fence.ifPresent(StandbyFence::close);
        Supplier<PgStart> start =
            () -> {
              host.logPaths(tools);
              return host.fencedStart(tools, settings.orElseThrow());
            };
        fence = Optional.of(new StandbyFence(host.fencePlace(tools), start, watching));
        binaries = Optional.of(tools.binaries());
      }
      return fence.orElseThrow();
    } finally {
      inUse.unlock();
    }
  }

  private static OperationResult result(Operation operation, StandbyFence.Result result) {
    var outcome =
        switch (result) {
          case StandbyFence.Result.Fenced(var position, _, var how, var why, var took) ->
              new Outcome.Done(
                  "the WAL ends at %s on timeline %d; %s%s, took %d ms"
                      .formatted(
                          position.lsn(),
                          position.timeline(),
                          text(how),
                          why.isEmpty() ? "" : " (" + why + ")",
                          took.toMillis()));
          case StandbyFence.Result.WithoutPosition(var why, _) ->
              new Outcome.Failed(
                  "PostgreSQL is fenced, but its WAL position is not known yet: " + why);
          case StandbyFence.Result.NotFenced(var why) -> new Outcome.Failed(why);
        };
    return new OperationResult(operation, outcome, learned(result));
  }

  private static String text(StandbyFence.How how) {
    return switch (how) {
      case IN_PLACE -> "fenced without a restart";
      case BY_STOP -> "fenced by a restart";
      case BY_START -> "started fenced";
    };
  }

  private static Learned learned(StandbyFence.Result result) {
    return switch (result) {
      case StandbyFence.Result.Fenced(var position, var whole, _, _, _) ->
          new Learned.Measured(position, whole);
      case StandbyFence.Result.WithoutPosition _ -> new Learned.Closed();
      case StandbyFence.Result.NotFenced _ -> new Learned.Open();
    };
  }

  private static OperationResult failed(Operation operation, String reason) {
    return OperationResult.of(operation, new Outcome.Failed(reason));
  }
}
