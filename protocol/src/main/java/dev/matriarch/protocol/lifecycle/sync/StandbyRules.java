package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress.Absence;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.CascadeRules;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Combines what PostgreSQL shows of each standby with what is known of its agent. A standby whose
 * agent is gone could not vote in an election, so it is a poor member of the synchronous set.
 */
public final class StandbyRules {
  private static final Tags NOSYNC = new Tags(Map.of("nosync", true));

  private StandbyRules() {}

  /** One row for each standby that is connected or in the synchronous set. */
  static List<SyncView.Standby> standbys(
      NodeTurn turn, Incarnation me, ClusterRecord record, Set<Incarnation> omitted) {
    var node = turn.node();
    var rows = new ArrayList<>(node.readings().sync().standbys());
    rows.removeIf(it -> !isOfCluster(node, it.incarnation(), record));
    for (var member : record.sync().map(SyncSet::members).orElse(Set.of())) {
      if (!member.equals(me) && rows.stream().noneMatch(it -> it.incarnation().equals(member))) {
        rows.add(
            new SyncView.Standby(member, false, false, Lsn.ZERO, Optional.of(turn.now), Tags.NONE));
      }
    }
    var absences = new HashMap<Incarnation, Absence>();
    var end = node.postgres().primary().map(InstanceStatus.Primary::flushed).orElse(Lsn.ZERO);
    rows.replaceAll(row -> {
      var data = row.incarnation();
      var since = Optional.<Duration>empty();
      var before = Optional.ofNullable(node.sync().absences().get(data));
      if (!row.streaming()
          || omitted.contains(data)
          || row.suspectedSince().isPresent()
          || !node.election().present().nodes().contains(data.node())) {
        var absence = before.orElseGet(() -> new Absence(turn.now, end));
        var first = absence.since();
        absences.put(data, absence);
        since =
            Optional.of(row.suspectedSince().filter(it -> it.compareTo(first) < 0).orElse(first));
      } else if (before.filter(it -> row.confirmed().compareTo(it.owed()) < 0).isPresent()) {
        absences.put(data, before.get());
        // Once commits have stopped waiting for it, being connected does not bring it back.
        var timeout = node.dynamic().synchronous().catchUpTimeout();
        since = before.map(Absence::since).filter(it -> turn.now.minus(it).compareTo(timeout) >= 0);
      }
      return new SyncView.Standby(
          data,
          row.streaming(),
          isSettled(node, data),
          row.confirmed(),
          since,
          tags(node, data.node()));
    });
    turn.sync = turn.sync.with(Map.copyOf(absences), turn.sync.settled());
    return rows;
  }

  /**
   * Any program may stream under a member's plain name. With etcd, all standbys use that name.
   * Otherwise it counts only for data from such a cluster, as confirmed by the member's agent.
   */
  private static boolean isOfCluster(NodeState node, Incarnation data, ClusterRecord record) {
    if (record.voters().stores().isEmpty()) {
      return data.isOfMember();
    }
    return !data.isOfMember()
        || isSettled(node, data)
        || record.sync().filter(it -> it.members().contains(data)).isPresent();
  }

  private static boolean isSettled(NodeState node, Incarnation data) {
    return node.members()
        .of(data.node())
        .filter(
            it -> it.incarnation().equals(Optional.of(data.number())) && it.newest().isPresent())
        .isPresent();
  }

  /** Commits must not wait for a standby that is about to stop. */
  public static Tags tags(NodeState node, NodeId standby) {
    return node.members()
        .of(standby)
        .map(it -> isStopping(it) ? NOSYNC : inEffect(node, it))
        .orElse(Tags.NONE);
  }

  /** A standby whose parent is not usable is an ordinary one. */
  private static Tags inEffect(NodeState node, MemberStatus member) {
    var tags = member.tags();
    var isDirect =
        tags.replicateFrom()
            .filter(it ->
                it.equals(node.self())
                    || CascadeRules.obstacle(
                            member.node(), it, node.self(), node.timeline(), node.members().all())
                        .isPresent());
    return isDirect.isPresent() ? tags.without("replicatefrom") : tags;
  }

  private static boolean isStopping(MemberStatus member) {
    return member.ability().filter(it -> it.hindrances().contains(Hindrance.STOPPING)).isPresent();
  }
}
