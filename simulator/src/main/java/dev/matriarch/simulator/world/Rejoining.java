package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.standby.KeptWalRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RejoinRules;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;
import java.util.function.Consumer;

/** Makes a simulated server a standby of another: by following, by a rewind or by a clone. */
final class Rejoining {
  private final Host host;
  private final World<?> world;
  private final Postgres postgres;
  private final Supervisor supervisor;
  private final CurrentOperation current;
  private Consumer<Boolean> mayFollow = _ -> {};

  Rejoining(Host host, Supervisor supervisor, CurrentOperation current) {
    this.host = host;
    this.supervisor = supervisor;
    this.current = current;
    world = host.world;
    postgres = host.postgres;
  }

  /** Writing the settings renews the limit of {@code restore_command}. */
  void configure(NodeState node) {
    postgres.noteStandby();
    if (postgres.configure(node)) {
      postgres.replication.limit = limit(node);
    }
    current.end(true);
  }

  private RestoreLimit limit(NodeState node) {
    return world.mutation == Mutation.RESTORED_PAST_THE_FORK
        ? RestoreLimit.NONE
        : RestoreLimit.behind(node.record());
  }

  void follow(NodeId upstream, String name, NodeState node) {
    postgres.noteStandby();
    var _ = postgres.configure(node);
    postgres.tail.repairToFollow(world.server(upstream), node.record());
    var limit = limit(node);
    var parent = host.tags().replicateFrom().map(world::host);
    if (world.server(upstream) instanceof SourceCluster source) {
      postgres.replication.follow(
          source, StandbyCluster.applicationName(host.id, "simulated"), limit);
    } else if (node.readings().tags().noStream()) {
      postgres.replication.restoreOnly(limit);
    } else if (world.mutation != Mutation.CHILD_STAYS_WITH_ITS_PARENT
        || parent.filter(it -> !it.on && postgres.replication.follows(it)).isEmpty()) {
      var confirms = postgres.kept.observed().isEmpty();
      postgres.replication.follow(
          world.host(upstream), confirms ? name : IncarnationName.unconfirming(host.id), limit);
    }
  }

  private boolean isReachable(Host leader, NodeState node) {
    if (leader instanceof SourceCluster) {
      return leader.on;
    }
    var isStandbyLeader =
        leader.postgres.phase == Postgres.Phase.STANDBY
            && node.dynamic().standbyCluster().isPresent();
    return (leader.postgres.phase == Postgres.Phase.PRIMARY || isStandbyLeader)
        && leader.postgres.timeline() == node.timeline()
        && !leader.postgres.foreign
        && world.reaches(leader, host);
  }

  void judge(Host leader, NodeState node) {
    if (!isReachable(leader, node) || postgres.wal.isEmpty()) {
      current.end(false);
      return;
    }
    var theirs = leader.postgres.wal.orElseThrow();
    var origin =
        switch (postgres.shutdown()) {
          case STANDBY -> Divergence.Origin.REPLICA;
          case PRIMARY_CLEAN -> Divergence.Origin.STOPPED_PRIMARY;
          case PRIMARY_UNCLEAN -> Divergence.Origin.CRASHED_PRIMARY;
        };
    var verdict =
        RejoinRules.ifReplaced(
                node.data().systemIdentifier(), postgres.wal.get().systemIdentifier())
            .orElseGet(() ->
                RejoinRules.against(
                    new Divergence.LocalWal(
                        origin,
                        origin == Divergence.Origin.STOPPED_PRIMARY
                            ? new Position(postgres.timeline(), postgres.checkpoint().lsn().next())
                            : postgres.checkpoint()),
                    new Divergence.LeaderWal(theirs.timeline(), theirs.history()),
                    true,
                    node.followsSource() && !(leader instanceof SourceCluster)));
    switch (verdict) {
      case RejoinRules.Verdict.Fit _ -> {
        // Its upstream may have changed timelines since it was followed.
        postgres.tail.repairToFollow(leader, node.record());
        var own = postgres.wal.orElseThrow();
        var follows = own.isPrefixOf(theirs) || (node.followsSource() && theirs.isPrefixOf(own));
        Violation.require(
            follows || postgres.foreign || !world.numbersTimelines(),
            () -> "%s would follow with %s behind %s".formatted(host.id, own, theirs));
        judged(follows || world.numbersTimelines() ? Rejoin.FOLLOW : Rejoin.REWIND, leader, node);
      }
      case RejoinRules.Verdict.Unfit(var rejoin, _) -> {
        world.marks.reached(Mark.DIVERGED);
        var ignores =
            (world.mutation == Mutation.FOLLOWS_UNMEASURED && origin == Divergence.Origin.REPLICA)
                || (world.mutation == Mutation.SOURCE_NEVER_DIVERGES
                    && leader instanceof SourceCluster);
        judged(ignores ? Rejoin.FOLLOW : rejoin, leader, node);
      }
      case RejoinRules.Verdict.Unknown _, RejoinRules.Verdict.Wait _ -> current.end(false);
    }
  }

  private void judged(Rejoin rejoin, Host leader, NodeState node) {
    current.end(
        true,
        new OperationResult.Learned.WalCompared(
            rejoin, new OperationResult.Against(leader.id, node.term()), Optional.empty()));
  }

  /** The copy ends at the fork, so it needs the leader's history. */
  void rewind(Host leader, NodeState node) {
    postgres.kept.deleteIfObsolete(node);
    var order = KeptWalRules.beforeRewind(node);
    if (order.isPresent() && !isReachable(leader, node)) {
      current.after(20_000, () -> current.end(false));
      return;
    }
    order.ifPresent(it -> postgres.kept.keep(it, leader.postgres.wal.orElseThrow()));
    copy(leader, node);
  }

  /** A rewind or a clone, which fails if its source stops or cannot be reached. */
  void copy(Host leader, NodeState node) {
    var run = leader.postgres.run();
    current.after(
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
          postgres.generation = leader.postgres.generation;
          var wanted = current.isWanted();
          mayFollow =
              allowed -> {
                if (!wanted.getAsBoolean()) {
                  return;
                }
                if (postgres.phase == Postgres.Phase.STOPPED) {
                  postgres.startStandby();
                  if (allowed) {
                    follow(leader.id, host.id.value(), node);
                  }
                }
                current.end(postgres.runs());
              };
          supervisor.take(NodeInput.AboutToFollow::new);
        });
  }

  /** Half a rewind leaves no data. If needed WAL was not kept, the rewind had not begun. */
  void interruptCopy() {
    if (postgres.phase == Postgres.Phase.STOPPED
        && (postgres.kept.observed().isPresent() || world.canSpareData(host))) {
      postgres.wiped();
    }
    current.end(false);
  }

  void mayFollow(boolean allowed) {
    mayFollow.accept(allowed);
  }
}
