package dev.matriarch.simulator.world;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.StandbyProvisions;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Carries out the node machine's operations on the simulated PostgreSQL, one at a time. */
final class Operations {
  private static final long LOOK_EVERY_US = 10_000;

  private final Host host;
  private final World<?> world;
  private final Postgres postgres;
  private final Replication replication;
  private final Supervisor supervisor;
  private final GuardianLink guardian;
  private Operation current = Operation.STOP;
  private long number;
  private boolean ended;
  private Consumer<Boolean> mayFollow = _ -> {};

  /** The end of the last lease that this agent has known. */
  private Duration leaseUntil = Duration.ZERO;

  Operations(Host host, Supervisor supervisor, GuardianLink guardian) {
    this.host = host;
    this.supervisor = supervisor;
    this.guardian = guardian;
    world = host.world;
    postgres = host.postgres;
    replication = postgres.replication;
  }

  void perform(NodeEffect.OnOperation effect) {
    var node = supervisor.node();
    switch (effect) {
      case NodeEffect.Begin(var decision) -> {
        ended = false;
        current = node.work().busy().orElseThrow();
        leaseUntil = leaseUntil();
        begin(decision, node);
      }
      case NodeEffect.BeginStop(var mode) -> {
        ended = false;
        current = Operation.STOP;
        stop(mode);
      }
      case NodeEffect.Cancel() -> cancel();
      case NodeEffect.StopNow(var immediate) -> postgres.stop(!immediate);
      case NodeEffect.MayFollow(var allowed) -> mayFollow.accept(allowed);
      // Every simulated server has a guardian, so this one has exited since it was observed.
      case NodeEffect.Adopt _ -> supervisor.later(1_000, NodeInput.AdoptionEnded::new);
      case NodeEffect.RunCheckpoint() ->
          supervisor.later(
              world.dice.between(1_000, 100_000),
              now -> new NodeInput.CheckpointEnded(now, postgres.phase == Postgres.Phase.PRIMARY));
    }
  }

  private void begin(Decision decision, NodeState node) {
    switch (decision) {
      case Decision.Initialise _ ->
          after(400_000, () -> initialize(StandbyProvisions.standbyNames(node)));
      case Decision.StartPrimary(var timeline, _) ->
          after(
              20_000,
              () ->
                  startPrimary(
                      timeline,
                      StandbyProvisions.atRestart(node).apply(replication.inForce.names())));
      case Decision.Promote(_, var timeline, _) ->
          in(
              world.delayUs(3_000, world.conditions.lateLines(), 1_500_000),
              () -> promote(timeline, node));
      case Decision.StartStandby(var upstream, _) ->
          after(30_000, () -> startStandby(upstream, node));
      case Decision.Follow(var upstream, _) ->
          after(
              10_000,
              () -> {
                if (!node.leader().equals(Optional.of(upstream))) {
                  world.marks.reached(Mark.FOLLOWED_THE_SUCCESSOR);
                }
                follow(upstream, name(node), node);
                end(postgres.phase == Postgres.Phase.STANDBY);
              });
      case Decision.Fence _ ->
          in(Math.max(host.fenceMinUs, world.delayUs(20_000, 0.2, 600_000)), this::fence);
      case Decision.Fetch(var fetch, _) -> fetch(fetch);
      case Decision.RecoverCrash _ -> after(100_000, () -> end(postgres.recoverCrash()));
      case Decision.Judge(var leader, _) -> after(20_000, () -> judge(world.host(leader), node));
      case Decision.Rewind(var leader, _) -> copy(world.host(leader), node);
      case Decision.Clone(var leader, _, _) -> {
        postgres.wiped();
        copy(world.host(leader), node);
      }
      case Decision.TakeIncarnation(var id, _) ->
          after(
              3_000,
              () -> {
                postgres.numbered(id);
                end(true, new OperationResult.Learned.Numbered(id));
              });
      case Decision.Configure _ -> after(10_000, () -> end(true));
      case Decision.Restore _,
          Decision.CloneFromBackup _,
          Decision.Stop _,
          Decision.Stay _,
          Decision.Identify _,
          Decision.GiveUp _,
          Decision.Resign _ ->
          throw new IllegalStateException("not simulated: " + decision);
    }
  }

  private void initialize(StandbyNames names) {
    postgres.has(Wal.initial(host.id + "@" + world.dice.id()));
    postgres.primaryOnDisk = Optional.of(1);
    startPrimary(1, names);
  }

  private void startPrimary(int timeline, StandbyNames names) {
    if (postgres.phase == Postgres.Phase.STOPPED && guardian.startsPrimary(leaseUntil())) {
      if (current == Operation.START_PRIMARY) {
        world.marks.reached(Mark.PRIMARY_RESTARTED_IN_PLACE);
      }
      postgres.promote(timeline, names);
    }
    await(
        () -> postgres.phase != Postgres.Phase.PROMOTING,
        () -> end(postgres.phase == Postgres.Phase.PRIMARY));
  }

  private Duration leaseUntil() {
    return supervisor.node().lease() instanceof LeaseView.Mine mine ? mine.until() : leaseUntil;
  }

  /** The signal is sent whatever the time. If it is late, the guardian has stopped the standby. */
  private void promote(int timeline, NodeState node) {
    if (postgres.phase != Postgres.Phase.STANDBY || postgres.timeline() >= timeline) {
      end(false);
      return;
    }
    postgres.promotedTo = Optional.of(timeline);
    postgres.promote(
        timeline,
        world.mutation == Mutation.PROMOTED_WITHOUT_THE_SETTING
            ? StandbyNames.NONE
            : StandbyProvisions.standbyNames(node));
    await(
        () -> postgres.phase != Postgres.Phase.PROMOTING,
        () -> end(postgres.phase == Postgres.Phase.PRIMARY));
  }

  private void startStandby(Optional<NodeId> upstream, NodeState node) {
    if (postgres.phase != Postgres.Phase.STOPPED) {
      end(false);
      return;
    }
    postgres.startStandby();
    upstream.ifPresent(it -> follow(it, name(node), node));
    if (upstream.isEmpty() && node.isSynchronous()) {
      measure();
    } else {
      end(true);
    }
  }

  private String name(NodeState node) {
    return IncarnationName.ofStandby(
        host.id, node.dynamic().synchronous().mode(), Optional.of(replication.incarnation));
  }

  private void follow(NodeId upstream, String name, NodeState node) {
    var limit =
        world.mutation == Mutation.RESTORED_PAST_THE_FORK
            ? RestoreLimit.NONE
            : RestoreLimit.behind(node.record());
    replication.follow(world.host(upstream), name, limit);
  }

  private void fence() {
    world.marks.reached(Mark.FENCED);
    if (world.mutation != Mutation.FENCED_WITHOUT_STOPPING_THE_STREAM) {
      replication.cutOff();
    }
    measure();
  }

  private void measure() {
    var awaitsReplay = world.mutation != Mutation.FULL_REPLAY_NOT_AWAITED;
    await(() -> !postgres.runs() || postgres.hasReplayed() || !awaitsReplay, () -> measured(true));
  }

  private void measured(boolean done) {
    if (postgres.phase == Postgres.Phase.STANDBY) {
      end(done, new OperationResult.Learned.Measured(postgres.position(), world.dice.hits(0.8)));
    } else {
      end(false, new OperationResult.Learned.Open());
    }
  }

  /** By streaming from another fenced standby, as long as the election orders it. */
  private void fetch(ElectionOrders.Fetch fetch) {
    var from = world.host(fetch.from());
    if (world.mutation == Mutation.FETCHED_UNDER_A_NEWER_PROMISE) {
      var fetched = from.postgres.wal;
      host.agent()
          .later(
              world.dice.between(5_000, 2_000_000),
              () ->
                  postgres.wal =
                      postgres.phase == Postgres.Phase.STANDBY
                          ? fetched.or(() -> postgres.wal)
                          : postgres.wal);
    }
    after(
        200_000,
        () -> {
          var fetches =
              supervisor.node().orders().fetch().equals(Optional.of(fetch))
                  && postgres.phase == Postgres.Phase.STANDBY
                  && from.postgres.phase == Postgres.Phase.STANDBY
                  && replication.canStreamFrom(from);
          if (fetches) {
            world.marks.reached(Mark.FETCHED);
            postgres.wal = from.postgres.wal;
          }
          measured(fetches);
        });
  }

  private boolean isReachable(Host leader, NodeState node) {
    return leader.postgres.phase == Postgres.Phase.PRIMARY
        && leader.postgres.timeline() == node.timeline()
        && !leader.postgres.foreign
        && world.linked(leader.id, host.id);
  }

  private void judge(Host leader, NodeState node) {
    if (!isReachable(leader, node) || postgres.wal.isEmpty()) {
      end(false);
      return;
    }
    var theirs = leader.postgres.wal.orElseThrow();
    var origin =
        switch (postgres.shutdown()) {
          case STANDBY -> Divergence.Origin.REPLICA;
          case PRIMARY_CLEAN -> Divergence.Origin.STOPPED_PRIMARY;
          case PRIMARY_UNCLEAN -> Divergence.Origin.CRASHED_PRIMARY;
        };
    var judged =
        Divergence.judge(
            new Divergence.LocalWal(origin, postgres.checkpoint()),
            new Divergence.LeaderWal(theirs.timeline(), theirs.history()));
    switch (judged) {
      case Divergence.Same _, Divergence.Behind _ -> {
        var own = postgres.wal.orElseThrow();
        var follows = own.isPrefixOf(theirs);
        Violation.require(
            follows || postgres.foreign || !world.numbersTimelines(),
            () -> "%s would follow with %s behind %s".formatted(host.id, own, theirs));
        judged(follows || world.numbersTimelines() ? Rejoin.FOLLOW : Rejoin.REWIND, leader, node);
      }
      case Divergence.Diverged _, Divergence.RewindDecides _ -> {
        world.marks.reached(Mark.DIVERGED);
        var ignores =
            world.mutation == Mutation.FOLLOWS_UNMEASURED && origin == Divergence.Origin.REPLICA;
        judged(ignores ? Rejoin.FOLLOW : Rejoin.REWIND, leader, node);
      }
      case Divergence.Unknown _ -> end(false);
    }
  }

  private void judged(Rejoin rejoin, Host leader, NodeState node) {
    end(
        true,
        new OperationResult.Learned.Judged(
            rejoin, new OperationResult.Against(leader.id, node.term()), Optional.empty()));
  }

  /** A rewind or a clone, which fails if its source stops or cannot be reached. */
  private void copy(Host leader, NodeState node) {
    var run = leader.postgres.run();
    after(
        600_000,
        () -> {
          if (!isReachable(leader, node) || leader.postgres.run() != run || postgres.runs()) {
            interruptCopy();
            return;
          }
          var theirs = leader.postgres.wal.orElseThrow();
          if (postgres.wal.filter(it -> it.isPrefixOf(theirs)).isPresent()) {
            judged(Rejoin.FOLLOW, leader, node);
            return;
          }
          world.marks.reached(Mark.REWOUND);
          postgres
              .wal
              .filter(_ -> world.numbersTimelines())
              .ifPresent(own ->
                  Violation.require(
                      own.asNumbered().commonWith(theirs.asNumbered()).end()
                          == own.commonWith(theirs).end(),
                      () ->
                          "%s would be rewound to the wrong place with %s behind %s"
                              .formatted(host.id, own, theirs)));
          postgres.copied(theirs);
          var mine = number;
          mayFollow =
              allowed -> {
                if (number != mine) {
                  return;
                }
                if (postgres.phase == Postgres.Phase.STOPPED) {
                  postgres.startStandby();
                  if (allowed) {
                    follow(leader.id, host.id.value(), node);
                  }
                }
                end(postgres.runs());
              };
          supervisor.take(NodeInput.AboutToFollow::new);
        });
  }

  /** Half a rewind leaves no data. If the cluster needs that data, the rewind had not begun. */
  private void interruptCopy() {
    if (postgres.phase == Postgres.Phase.STOPPED && world.canSpareData(host)) {
      postgres.wiped();
    }
    end(false);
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
            : host.isStubborn() && !node.holdsLease();
    if (runsOn && postgres.phase == Postgres.Phase.PRIMARY) {
      in(5 * LOOK_EVERY_US, () -> stop(mode));
      return;
    }
    postgres.stop(mode != StopMode.IMMEDIATE);
    await(
        () -> !postgres.runs(),
        () -> {
          var handsOver =
              mode == StopMode.HAND_OVER_ONCE_WRITTEN || mode == StopMode.HAND_OVER_ONCE_SENT;
          if (handsOver && postgres.shutdown() == Instance.Shutdown.PRIMARY_CLEAN) {
            var id = postgres.wal.orElseThrow().systemIdentifier();
            var checkpoint = postgres.checkpoint();
            supervisor.take(now -> new NodeInput.ShutDown(now, id, checkpoint));
          }
          after(5_000, () -> end(true));
        });
  }

  /** The operation cleans up. What it may have started as a primary is stopped. */
  private void cancel() {
    if (ended) {
      return;
    }
    number++;
    if (current.makesPrimary() || current == Operation.STOP) {
      postgres.stop(false);
    }
    var operation = current;
    in(
        1_000,
        () ->
            await(
                () -> !postgres.stopping,
                operation.remakesData() ? this::interruptCopy : () -> end(false)));
  }

  private void after(long maxUs, Runnable step) {
    in(world.dice.between(500, maxUs), step);
  }

  private void in(long delayUs, Runnable step) {
    var mine = number;
    host.agent()
        .later(
            delayUs,
            () -> {
              if (number == mine) {
                step.run();
              }
            });
  }

  private void await(BooleanSupplier condition, Runnable then) {
    if (condition.getAsBoolean()) {
      then.run();
    } else {
      in(LOOK_EVERY_US, () -> await(condition, then));
    }
  }

  private void end(boolean done) {
    end(done, new OperationResult.Learned.Nothing());
  }

  private void end(boolean done, OperationResult.Learned learned) {
    var result =
        new OperationResult(
            current,
            done ? new Outcome.Done("") : new Outcome.Failed("it did not succeed"),
            learned);
    ended = true;
    supervisor.later(0, now -> new NodeInput.OperationEnded(now, result, postgres.runs()));
  }
}
