package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.sql.SQLException;
import java.util.Optional;

/**
 * A member to stream, rewind or clone from.
 *
 * @param limit restricts what the standby may restore from the archive
 * @param streams false for a standby that replays only the archive
 * @param source present if this is not a member, but the source of a standby cluster
 * @param record describes the history of a member
 */
public record Upstream(
    NodeId node,
    Endpoint postgres,
    RestoreLimit limit,
    boolean streams,
    Optional<StandbyCluster> source,
    Optional<ClusterRecord> record) {
  public Upstream(NodeId node, Endpoint postgres, RestoreLimit limit, boolean streams) {
    this(node, postgres, limit, streams, Optional.empty(), Optional.empty());
  }

  /**
   * The source of a standby cluster. Streaming uses all of its hosts, and other work {@code
   * server}.
   */
  public static Upstream of(StandbyCluster source, Endpoint server) {
    return new Upstream(
        source.id(),
        server,
        RestoreLimit.NONE,
        !source.hosts().isEmpty(),
        Optional.of(source),
        Optional.empty());
  }

  public EffectiveLogins logins(AgentSettings own, DynamicSettings dynamic) {
    return source.isPresent() ? EffectiveLogins.configured(own) : EffectiveLogins.of(own, dynamic);
  }

  /**
   * The role that reads its files: the rewind role, or the superuser while only reserved
   * connections are left. The sessions that take all others may be waiting for this very standby.
   * Blocks.
   */
  public Credentials reader(AgentSettings own, DynamicSettings dynamic) {
    var role = logins(own, dynamic).rewind();
    try {
      PgConnection.to(postgres, role).checkLogin();
      return role;
    } catch (SQLException e) {
      return PgConnection.isFull(e) && source.isEmpty()
          ? EffectiveLogins.superuser(own, dynamic)
          : role;
    }
  }

  /** Empty if the member has not reported its address. */
  public static Optional<Upstream> of(NodeState node, NodeId member) {
    return node.members()
        .addressOf(member)
        .map(it ->
            new Upstream(
                member,
                it,
                RestoreLimit.behind(node.record()),
                !node.readings().tags().noStream(),
                Optional.empty(),
                node.record()));
  }
}
