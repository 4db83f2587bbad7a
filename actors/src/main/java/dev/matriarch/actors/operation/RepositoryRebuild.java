package dev.matriarch.actors.operation;

import dev.matriarch.actors.operation.RepositoryRestore.Result;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.FillPeriod;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.backup.CloneRules;
import dev.matriarch.protocol.backup.DeltaRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tries a {@link RepositoryRestore} before a clone, where {@link CloneRules} allow that. */
final class RepositoryRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(RepositoryRebuild.class);

  private final Rebuild rebuild;
  private final PostgresHost host;
  private final Supplier<Optional<NodeId>> leads;
  private final BooleanSupplier mayFollow;
  private final Consumer<Guardian> watching;
  private volatile boolean wasInVain;

  RepositoryRebuild(
      Rebuild rebuild,
      Supplier<Optional<NodeId>> leads,
      BooleanSupplier mayFollow,
      Consumer<Guardian> watching) {
    this.rebuild = rebuild;
    host = rebuild.host();
    this.leads = leads;
    this.mayFollow = mayFollow;
    this.watching = watching;
  }

  /** Called after each decision. */
  void look(NodeState node) {
    if (node.work().isIdle()
        && host.resources().feed().get().isEmpty()
        && node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent()) {
      wasInVain = false;
    }
  }

  /**
   * Blocks. Empty if the member has to be cloned.
   *
   * @param refusal the failure if a new copy does not fit beside the old data
   */
  Optional<OperationResult> attempt(
      Decision.Clone clone, NodeState node, Supplier<Optional<OperationResult>> refusal) {
    closeRepository();
    var upstream = Upstream.of(node, clone.leader());
    if (upstream.isEmpty()) {
      return Optional.of(result(OperationResult.addressUnknown(clone.leader())));
    }
    var leader = upstream.get();
    var data = data(node);
    var isPartial = data == DeltaRules.Data.PARTIAL;
    var method = method(clone, node, data);
    // The request also holds for the retries of its clone.
    wasInVain |= clone.method() == Decision.Clone.Method.FROM_LEADER;
    return switch (method) {
      case CloneRules.Method.Overwrite() ->
          withTools(tools -> overwrite(tools, node, leader)).or(refusal);
      case CloneRules.Method.Restore() ->
          (isPartial ? Optional.<OperationResult>empty() : refusal.get())
              .or(() -> withTools(tools -> restore(tools, node, leader, isPartial)));
      case CloneRules.Method.Copy(var because) -> {
        because.ifPresent(RepositoryRebuild::logClone);
        yield isPartial ? withTools(this::discard) : refusal.get();
      }
    };
  }

  private CloneRules.Method method(Decision.Clone clone, NodeState node, DeltaRules.Data data) {
    var settings = node.dynamic().backup();
    if (settings.isEmpty() || node.followsSource()) {
      return new CloneRules.Method.Copy(Optional.empty());
    }
    var hasScripts =
        host.agent().scripts().replicaMethods().stream()
            .anyMatch(ReplicaMethod.Script.class::isInstance);
    var error =
        node.leaderStatus()
            .flatMap(MemberStatus::backup)
            .flatMap(BackupReport::repository)
            .flatMap(BackupReport.Repository::error);
    var isAwaited =
        CloneRules.isAwaited(
            node.self(),
            node.readings().tags(),
            node.dynamic().synchronous().requiresStandby(node.record()),
            node.members().all().values());
    return CloneRules.method(
        clone, settings.get(), new CloneRules.View(data, wasInVain, hasScripts, error, isAwaited));
  }

  private DeltaRules.Data data(NodeState node) {
    var found =
        new DeltaRules.Found(
            marker(host.resources().mark()),
            ControlFile.read(host.dataDir()).map(ControlData::systemIdentifier),
            ControlFile.awaitsBackupEnd(host.dataDir()));
    return DeltaRules.data(
        found, node.record().flatMap(ClusterRecord::systemIdentifier), node.hasSupersededData());
  }

  private static DeltaRules.Marker marker(RebuildMark mark) {
    // In this order: that marker also counts as DELTA.
    if (mark.isOf(RebuildMark.Work.DELTA_FROM_EMPTY)) {
      return DeltaRules.Marker.RESTORE_INTO_EMPTY;
    }
    if (mark.isOf(RebuildMark.Work.DELTA)) {
      return DeltaRules.Marker.RESTORE_OVER_DATA;
    }
    return mark.isOfDivergedData() ? DeltaRules.Marker.DIVERGED : DeltaRules.Marker.NONE;
  }

  private Optional<OperationResult> overwrite(Tools tools, NodeState node, Upstream leader) {
    var destination = new RestoreDestination.Existing(host);
    var watch = watch("delta restore to follow", leader);
    return switch (new RepositoryRestore(host, node, leader, destination, watch).run(tools)) {
      case Result.Restored _ ->
          Optional.of(
              restored(rebuild.rebuilt(tools, node.dynamic(), leader, leads, mayFollow, watching)));
      case Result.Interrupted(var reason) -> Optional.of(result(new Outcome.Failed(reason)));
      case Result.Declined(var reason) -> notOverwritten(reason);
      case Result.Failed(var reason) -> notOverwritten(reason);
    };
  }

  private Optional<OperationResult> notOverwritten(String reason) {
    LOG.warn("could not restore the backup in place, so the member is cloned: {}", reason);
    closeRepository();
    return Optional.empty();
  }

  private Optional<OperationResult> restore(
      Tools tools, NodeState node, Upstream leader, boolean isPartial) {
    var role = leader.reader(host.agent(), node.dynamic());
    var destination =
        new RestoreDestination.Empty(host, PgConnection.to(leader.postgres(), role), isPartial);
    var restore =
        new RepositoryRestore(host, node, leader, destination, watch("restore to follow", leader));
    return switch (restore.run(tools)) {
      case Result.Restored files -> {
        var replay =
            new RestoredReplay(host, files, restore.began(), watch("catching up with", leader));
        yield start(tools, node, leader, replay);
      }
      case Result.Interrupted(var reason) -> Optional.of(result(new Outcome.Failed(reason)));
      case Result.Declined(var reason) -> {
        logClone(reason);
        yield isPartial ? discard(tools) : Optional.empty();
      }
      case Result.Failed(var reason) -> {
        giveUp(reason);
        yield data(node) == DeltaRules.Data.PARTIAL ? discard(tools) : Optional.empty();
      }
    };
  }

  private Optional<OperationResult> start(
      Tools tools, NodeState node, Upstream leader, RestoredReplay replay) {
    var follows = new AtomicBoolean();
    BooleanSupplier asked =
        () -> {
          follows.set(mayFollow.getAsBoolean());
          return follows.get();
        };
    var started =
        replay.run(
            () -> rebuild.rebuilt(tools, node.dynamic(), leader, leads, asked, watching),
            () -> follows.get() && !node.readings().tags().isDelayed());
    if (replay.failure().isEmpty() || Thread.currentThread().isInterrupted()) {
      return Optional.of(restored(started));
    }
    var stopped = host.stop(true);
    giveUp(replay.failure().get());
    return stopped instanceof Outcome.Failed ? Optional.of(result(stopped)) : discard(tools);
  }

  private OperationResult restored(Outcome started) {
    wasInVain = !Thread.currentThread().isInterrupted();
    return new OperationResult(Operation.CLONE, started, new OperationResult.Learned.Restored());
  }

  private void giveUp(String reason) {
    LOG.warn("could not restore a backup, so the member is cloned: {}", reason);
    wasInVain = true;
    closeRepository();
  }

  private static void logClone(String reason) {
    LOG.info("cloning the member instead of restoring a backup: {}", reason);
  }

  private void closeRepository() {
    host.resources().feed().set(Optional.empty());
    new WalTransfers(host.dataDir()).end(Spool.values());
    rebuild.copied().accept(Rebuilding.Amount.UNKNOWN);
  }

  /** Empty if it has succeeded. */
  private Optional<OperationResult> discard(Tools tools) {
    try {
      RestoreDestination.Empty.discard(host, tools);
      return Optional.empty();
    } catch (IOException | StepFailure e) {
      var reason = "could not remove the unfinished restore: " + StepFailure.reason(e);
      return Optional.of(result(new Outcome.Failed(reason)));
    }
  }

  private Function<Supplier<Optional<String>>, SourceWatch> watch(String work, Upstream leader) {
    var period = FillPeriod.ofRestore(host.resources().mark().controlDir());
    return obstacle ->
        rebuild.watch(
            work,
            leader,
            leader,
            leads,
            () -> {
              period.extend();
              return obstacle.get();
            });
  }

  /** Empty without the binaries or the directories: the clone then fails with that reason. */
  private Optional<OperationResult> withTools(Function<Tools, Optional<OperationResult>> work) {
    return host.directoryObstacle().isEmpty()
            && host.resources().tools().findForClone(Optional::empty)
                instanceof PostgresInstallation.Search.Found(var tools)
        ? work.apply(tools)
        : Optional.empty();
  }

  private static OperationResult result(Outcome outcome) {
    return OperationResult.of(Operation.CLONE, outcome);
  }
}
