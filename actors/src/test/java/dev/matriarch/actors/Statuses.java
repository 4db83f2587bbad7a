package dev.matriarch.actors;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.EarlyFollowers;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Optional;
import java.util.Set;

/** What members say of themselves. */
public final class Statuses {
  private Statuses() {}

  /** One that knows nothing of itself yet. */
  public static MemberStatus of(NodeId node) {
    return status(node, Optional.empty(), PgRole.UNINITIALIZED, Optional.empty(), Optional.empty());
  }

  public static MemberStatus at(NodeId node, String received) {
    return status(
        node, Optional.empty(), PgRole.REPLICA, Optional.empty(), Optional.of(Lsn.parse(received)));
  }

  public static MemberStatus primary(NodeId node, Endpoint postgres, int timeline) {
    return status(
        node, Optional.of(postgres), PgRole.PRIMARY, Optional.of(timeline), Optional.empty());
  }

  /** A standby that receives what the leader writes; these data are known by their number. */
  public static MemberStatus streaming(Incarnation data, Endpoint postgres, String received) {
    return status(
        data.node(),
        Optional.of(postgres),
        PgRole.REPLICA,
        Optional.of(1),
        Optional.of(Lsn.parse(received)),
        Optional.of("streaming"),
        Optional.of(data.number()));
  }

  /** As above, of one that has lost its connection. */
  public static MemberStatus cutOff(Incarnation data, Endpoint postgres, String received) {
    return status(
        data.node(),
        Optional.of(postgres),
        PgRole.REPLICA,
        Optional.of(1),
        Optional.of(Lsn.parse(received)),
        Optional.empty(),
        Optional.of(data.number()));
  }

  /** The same, of one that streams from that member. */
  static MemberStatus from(NodeId upstream, MemberStatus status) {
    return following(Optional.of(upstream), Optional.empty(), status);
  }

  /** A leader that is about to hand over. */
  public static MemberStatus handingOver(NodeId node, EarlyFollowers followers) {
    return following(Optional.empty(), Optional.of(followers), of(node));
  }

  private static MemberStatus following(
      Optional<NodeId> upstream, Optional<EarlyFollowers> followers, MemberStatus status) {
    return new MemberStatus(
        status.node(),
        status.version(),
        status.apiUrl(),
        status.postgres(),
        status.state(),
        status.role(),
        status.rebuilding(),
        status.timeline(),
        status.location(),
        status.received(),
        status.replayed(),
        status.replicationState(),
        status.systemIdentifier(),
        status.cluster(),
        status.serverVersion(),
        status.tags(),
        status.pendingRestart(),
        status.paused(),
        status.ready(),
        status.transport(),
        status.transportPeers(),
        status.incarnation(),
        status.ability(),
        status.trouble(),
        upstream,
        followers,
        status.leaderEnd(),
        status.pendingParameters(),
        status.scheduledRestart(),
        status.rehearsal(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static MemberStatus status(
      NodeId node,
      Optional<Endpoint> postgres,
      PgRole role,
      Optional<Integer> timeline,
      Optional<Lsn> received) {
    return status(node, postgres, role, timeline, received, Optional.empty(), Optional.empty());
  }

  private static MemberStatus status(
      NodeId node,
      Optional<Endpoint> postgres,
      PgRole role,
      Optional<Integer> timeline,
      Optional<Lsn> received,
      Optional<String> replication,
      Optional<Long> incarnation) {
    return new MemberStatus(
        node,
        "0.1.0",
        "http://127.0.0.1:8008/patroni",
        postgres,
        role == PgRole.UNINITIALIZED ? PgState.STOPPED : PgState.RUNNING,
        role,
        Optional.empty(),
        timeline,
        Optional.empty(),
        received,
        Optional.empty(),
        replication,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Tags.NONE,
        false,
        false,
        role == PgRole.PRIMARY,
        "",
        Set.of(),
        incarnation,
        incarnation.map(_ -> Ability.FREE),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
