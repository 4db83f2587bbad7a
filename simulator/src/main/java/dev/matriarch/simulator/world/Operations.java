package dev.matriarch.simulator.world;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.server.PromotionRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.KnownData;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.Optional;

/** Carries out the node machine's operations on the simulated PostgreSQL, one at a time. */
final class Operations {

  private final Host host;
  private final World<?> world;
  private final Postgres postgres;
  private final Replication replication;
  private final Supervisor supervisor;
  private final GuardianLink guardian;
  private final CurrentOperation current;
  private final Fencing fencing;
  private final Rejoining rejoining;

  /** The end of the last lease that this agent has known. */
  private Duration leaseUntil = Duration.ZERO;

  Operations(Host host, Supervisor supervisor, GuardianLink guardian) {
    this.host = host;
    this.supervisor = supervisor;
    this.guardian = guardian;
    world = host.world;
    postgres = host.postgres;
    replication = postgres.replication;
    current = new CurrentOperation(host, supervisor);
    fencing = new Fencing(host, supervisor, current);
    rejoining = new Rejoining(host, supervisor, current);
  }

  void perform(NodeEffect.OnOperation effect) {
    var node = supervisor.node();
    switch (effect) {
      case NodeEffect.Begin(var decision) -> {
        current.begin(node.work().busy().orElseThrow());
        leaseUntil = leaseUntil();
        if (postgres.faults.fails(current.operation())) {
          current.after(4_000_000, () -> current.end(false));
        } else {
          current.await(() -> !postgres.faults.hangs(), () -> begin(decision, node));
        }
      }
      case NodeEffect.BeginStop(var mode) -> {
        current.begin(Operation.STOP);
        stop(mode);
      }
      case NodeEffect.Cancel() -> cancel();
      case NodeEffect.StopNow(var immediate) -> postgres.stop(!immediate);
      case NodeEffect.MayFollow(var allowed) -> rejoining.mayFollow(allowed);
      // Every simulated server has a guardian, so this one has exited since it was observed.
      case NodeEffect.Adopt _ -> supervisor.later(1_000, NodeInput.AdoptionEnded::new);
      case NodeEffect.ListTransactions() -> {}
      case NodeEffect.Reconnect _ -> {
        postgres.faults.receiverHangs = false;
        replication.endReceiver();
      }
      case NodeEffect.CheckStart() -> {
        var failure = Optional.of("invalid configuration").filter(_ -> postgres.faults.cannotStart);
        supervisor.later(100_000, now -> new NodeInput.StartChecked(now, failure));
      }
      case NodeEffect.RunCheckpoint(var limit) -> checkpoint(limit);
    }
  }

  /**
   * Some checkpoints last longer than a lease. While the disk hangs, not even the limit ends the
   * wait.
   */
  private void checkpoint(Duration limit) {
    if (postgres.faults.hangs()) {
      host.agent().later(100_000, () -> checkpoint(limit));
      return;
    }
    var takesUs = world.delayUs(100_000, 0.1, 3_000_000) + postgres.faults.checkpointUs;
    var limitUs = limit.toMillis() * 1_000;
    supervisor.later(
        Math.min(takesUs, limitUs),
        now ->
            new NodeInput.CheckpointEnded(
                now, takesUs <= limitUs && postgres.phase == Postgres.Phase.PRIMARY));
  }

  private void begin(Decision decision, NodeState node) {
    if (postgres.phase != Postgres.Phase.STANDBY && current.operation().writesSettings()) {
      var _ = postgres.configure(node);
    }
    switch (decision) {
      case Decision.Initialise _ ->
          current.after(400_000, () -> initialize(StandbyProvisions.standbyNames(node)));
      case Decision.StartPrimary(var timeline, _) ->
          current.after(20_000, () -> restartPrimary(timeline, node));
      case Decision.Promote(_, var timeline, _) ->
          current.in(
              world.delayUs(3_000, world.conditions.lateGuardianOrders(), 1_500_000),
              () ->
                  current.await(
                      () -> !postgres.runs() || !postgres.tail.hasBacklog(),
                      () -> promote(timeline, node)));
      case Decision.StartStandby(var upstream, _) ->
          current.after(30_000, () -> startStandby(upstream, node));
      case Decision.Follow(var upstream, var confirms, _) ->
          current.after(
              10_000,
              () -> {
                if (!node.upstream().equals(Optional.of(upstream))
                    && node.cascade().parent().isEmpty()) {
                  world.marks.reached(Mark.FOLLOWED_THE_SUCCESSOR);
                }
                rejoining.follow(
                    upstream, confirms ? name(node) : IncarnationName.unconfirming(host.id), node);
                current.end(postgres.phase == Postgres.Phase.STANDBY);
              });
      case Decision.Fence _ ->
          current.in(
              Math.max(host.fenceMinUs, world.delayUs(20_000, 0.2, 600_000)), fencing::fence);
      case Decision.Fetch(var fetch, _) -> fencing.fetch(fetch);
      case Decision.RecoverCrash _ ->
          current.after(100_000, () -> current.end(postgres.recoverCrash()));
      case Decision.CompareWal(var leader, _) ->
          current.after(20_000, () -> rejoining.judge(world.server(leader), node));
      case Decision.Rewind(var leader, _) -> rejoining.rewind(world.server(leader), node);
      case Decision.Clone(var leader, _, _, _) -> {
        postgres
            .wal
            .filter(_ -> node.hasSupersededData())
            .ifPresent(it ->
                host.siblings.put(
                    SiblingDirectories.REPLACED, new SiblingDirectories.Directory(it, false)));
        postgres.wiped();
        postgres.kept.deleteIfObsolete(node);
        rejoining.copy(world.server(leader), node);
      }
      case Decision.AssignDataId(var id, _) ->
          current.after(
              3_000,
              () -> {
                postgres.kept.delete();
                postgres.numbered(id);
                current.end(true, new OperationResult.Learned.DataIdAssigned(id));
              });
      case Decision.Configure _ -> current.after(10_000, () -> rejoining.configure(node));
      // Only arbitrary operations get here. The data is moved aside, and there is no backup.
      case Decision.CloneFromBackup _ -> {
        postgres.wiped();
        current.after(10_000, () -> current.end(false));
      }
      case Decision.Restore _,
          Decision.Stop _,
          Decision.Stay _,
          Decision.Identify _,
          Decision.ReleaseLease _,
          Decision.Resign _ ->
          throw new IllegalStateException("not simulated: " + decision);
    }
  }

  private void initialize(StandbyNames names) {
    postgres.has(Wal.initial(host.id + "@" + world.dice.id()));
    postgres.primaryOnDisk = Optional.of(1);
    startPrimary(1, names);
  }

  private void restartPrimary(int timeline, NodeState node) {
    if (postgres
        .wal
        .filter(it ->
            !TimelineOwnership.mayStart(
                timeline, it.systemIdentifier(), it.timeline(), node.record()))
        .isPresent()) {
      host.note(() -> "the data directory has been replaced");
      current.end(false);
    } else {
      startPrimary(timeline, StandbyProvisions.atRestart(node).apply(replication.inForce.names()));
    }
  }

  private void startPrimary(int timeline, StandbyNames names) {
    if (postgres.phase == Postgres.Phase.STOPPED && guardian.startsPrimary(leaseUntil())) {
      if (current.operation() == Operation.START_PRIMARY) {
        world.marks.reached(Mark.PRIMARY_RESTARTED_IN_PLACE);
      }
      postgres.promote(timeline, names);
    }
    current.await(
        () -> postgres.phase != Postgres.Phase.PROMOTING,
        () -> current.end(postgres.phase == Postgres.Phase.PRIMARY));
  }

  private Duration leaseUntil() {
    return supervisor.node().lease() instanceof LeaseView.Mine mine ? mine.until() : leaseUntil;
  }

  /** The signal is sent whatever the time. If it is late, the guardian has stopped the standby. */
  private void promote(int timeline, NodeState node) {
    world.aboutToPromote(host);
    postgres.tail.repairToMeasure();
    if (postgres.phase != Postgres.Phase.STANDBY
        || postgres.timeline() >= timeline
        || lacksRequiredWal(node)) {
      current.end(false);
      return;
    }
    postgres.promotedTo = Optional.of(timeline);
    if (node.record().filter(ClusterRecord::reservesTimelines).isPresent()) {
      postgres.promotionSyncedAtUs = world.time.nowUs() + 1_000_000;
    }
    postgres.inherited = supervisor.archiveBacklog();
    postgres.promote(
        timeline,
        world.mutation == Mutation.PROMOTED_WITHOUT_THE_SETTING
            ? StandbyNames.NONE
            : SyncSettingWork.atPromotion(host, node, timeline));
    current.await(
        () -> postgres.phase != Postgres.Phase.PROMOTING,
        () -> current.end(postgres.phase == Postgres.Phase.PRIMARY));
  }

  /** Where the gate is tested, this second check covers only a loss that the gate could not see. */
  private boolean lacksRequiredWal(NodeState node) {
    var required = PromotionRules.requiredWal(node);
    if (required.isEmpty() || postgres.position().compareTo(required.get()) >= 0) {
      return false;
    }
    var wasKnown =
        node.data() instanceof KnownData.Sampled seen
            && seen.position().compareTo(required.get()) < 0;
    return !(wasKnown && world.arbitrary.areProposed());
  }

  private void startStandby(Optional<NodeId> upstream, NodeState node) {
    if (postgres.phase != Postgres.Phase.STOPPED) {
      current.end(false);
      return;
    }
    postgres.tail.repairToStart();
    postgres.startStandby();
    postgres.noteStandby();
    upstream.ifPresent(it -> rejoining.follow(it, name(node), node));
    if (upstream.isEmpty() && node.isSynchronous()) {
      fencing.measure();
    } else {
      current.end(true);
    }
  }

  private String name(NodeState node) {
    return IncarnationName.ofStandby(
        host.id, node.dynamic().synchronous().mode(), Optional.of(replication.incarnation));
  }

  private void stop(StopMode mode) {
    var node = supervisor.node();
    var isFence = node.orders().fenceFor().isPresent();
    if (isFence && postgres.primaryOn().isPresent()) {
      world.marks.reached(Mark.FENCED_BY_A_STOP);
    }
    var runsOn =
        isFence
            ? world.mutation == Mutation.PRIMARY_RUNS_ON_WHEN_FENCED
            : host.ignoresLeaseEnd() && !node.holdsLease();
    if (runsOn && postgres.phase == Postgres.Phase.PRIMARY) {
      current.in(5 * CurrentOperation.LOOK_EVERY_US, () -> stop(mode));
      return;
    }
    postgres.stop(mode != StopMode.IMMEDIATE);
    current.await(
        () -> !postgres.runs(),
        () -> {
          var handsOver =
              mode == StopMode.HAND_OVER_ONCE_WRITTEN || mode == StopMode.HAND_OVER_ONCE_SENT;
          if (handsOver && postgres.shutdown() == Instance.Shutdown.PRIMARY_CLEAN) {
            var id = postgres.wal.orElseThrow().systemIdentifier();
            var checkpoint = postgres.checkpoint();
            supervisor.take(now -> new NodeInput.ShutDown(now, id, checkpoint));
          }
          var learned =
              postgres.faults.holdsProcesses()
                  ? new OperationResult.Learned.StuckInKernel()
                  : new OperationResult.Learned.Nothing();
          current.after(5_000, () -> current.end(true, learned));
        });
  }

  /** The operation cleans up. What it may have started as a primary is stopped. */
  private void cancel() {
    if (current.hasEnded()) {
      return;
    }
    current.cancel();
    var operation = current.operation();
    if (operation.makesPrimary() || operation == Operation.STOP) {
      postgres.stop(false);
    }
    current.in(
        1_000,
        () ->
            current.await(
                () -> !postgres.stopping,
                operation.rebuildsData() ? rejoining::interruptCopy : () -> current.end(false)));
  }
}
