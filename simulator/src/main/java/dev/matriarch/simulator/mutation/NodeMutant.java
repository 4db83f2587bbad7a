package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.state.server.RebuildWait;
import dev.matriarch.protocol.record.Ballot;
import java.util.List;
import java.util.Optional;

/** Rules of the node machine that are switched off by changing its waits or its reports. */
public final class NodeMutant {
  private NodeMutant() {}

  /** A rebuild's wait ends at once in a machine whose waits take no time. */
  public static NodeMachine machine(Mutation mutation, NodeMachine machine, NodeState node) {
    var waits = node.cures().rebuild().flatMap(RebuildWait::reason).isPresent();
    return mutation == Mutation.REWOUND_WHILE_COUNTED_ON && waits
        ? new NodeMachine(machine.settings(), 0)
        : machine;
  }

  public static LocalPostgres report(Mutation mutation, NodeState node, LocalPostgres local) {
    if (mutation == Mutation.UNUSABLE_STANDBY_CAMPAIGNS) {
      return despiteOutage(node, local);
    }
    if (mutation == Mutation.CONFIRMED_WAL_FORGOTTEN && local.primaryOn().isPresent()) {
      return with(local, local.primaryOn(), local.replication().fencedFor());
    }
    if (mutation == Mutation.UNFENCED_PROMISE_COUNTS
        && node.readings().tags().isPassive()
        && node.postgres().standby().isPresent()) {
      return with(local, local.primaryOn(), node.orders().fenceFor());
    }
    return mutation == Mutation.PRIMARY_RUNS_ON_WHEN_FENCED && local.primaryOn().isPresent()
        ? with(local, local.primaryOn(), node.orders().fenceFor())
        : local;
  }

  /** The report of a standby that campaigns although it should yield for its outage. */
  public static LocalPostgres despiteOutage(NodeState node, LocalPostgres it) {
    var yields = node.yielding().to().isPresent() && node.yielding().outage().isPresent();
    return yields && it.position().isPresent()
        ? with(it, true, it.primaryOn(), it.replication())
        : it;
  }

  /**
   * The effects that should follow the primary's exit, for sending when its stop has only begun.
   */
  public static List<NodeEffect.OnElection> releaseAtOnce(NodeState node) {
    var local = node.reported().local().orElseThrow();
    return List.of(
        new NodeEffect.Report(with(local, Optional.empty(), Optional.empty())),
        new NodeEffect.ReleaseLease(
            node.handover().map(SwitchoverOrder::successor),
            local.position(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty()));
  }

  private static LocalPostgres with(
      LocalPostgres it, Optional<Integer> primaryOn, Optional<Ballot> fencedFor) {
    var was = it.replication();
    var replication =
        new LocalPostgres.Replication(
            was.incarnation(),
            fencedFor,
            was.streamsFrom(),
            was.receives(),
            was.settings(),
            was.proven());
    return with(it, it.promotable(), primaryOn, replication);
  }

  private static LocalPostgres with(
      LocalPostgres it,
      boolean promotable,
      Optional<Integer> primaryOn,
      LocalPostgres.Replication replication) {
    return new LocalPostgres(
        promotable,
        it.hasData(),
        primaryOn,
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        replication,
        it.guardedFor(),
        it.onLeadersSite(),
        it.generation(),
        it.hasRemains(),
        it.archivedTimeline(),
        it.releases(),
        it.followsSource());
  }
}
