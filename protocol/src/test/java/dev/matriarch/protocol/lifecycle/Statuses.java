package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import java.util.Optional;

/** The member statuses that tests need most often. */
public final class Statuses {
  private Statuses() {}

  /** A member that reports no PostgreSQL. */
  public static MemberStatus of(NodeId node) {
    return new StatusBuilder(node).build();
  }

  public static MemberStatus at(NodeId node, String received) {
    return StatusBuilder.standby(node, Lsn.parse(received).bytes()).build();
  }

  public static MemberStatus primary(NodeId node, Endpoint postgres, int timeline) {
    return new StatusBuilder(node)
        .running(PgRole.PRIMARY, timeline)
        .postgres(Optional.of(postgres))
        .ready(true)
        .build();
  }

  public static MemberStatus streaming(Incarnation data, Endpoint postgres, String received) {
    return candidate(data, postgres, received).streaming().build();
  }

  /** A standby that has lost its replication connection. */
  public static MemberStatus cutOff(Incarnation data, Endpoint postgres, String received) {
    return candidate(data, postgres, received).build();
  }

  /** A standby that could be promoted. */
  public static StatusBuilder candidate(Incarnation data, Endpoint postgres, String received) {
    return StatusBuilder.standby(data.node(), Lsn.parse(received).bytes())
        .incarnation(data.number())
        .postgres(Optional.of(postgres))
        .ability(Optional.of(Ability.FREE));
  }
}
