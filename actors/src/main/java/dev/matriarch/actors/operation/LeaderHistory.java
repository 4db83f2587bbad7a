package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.conf.RepositoryFeed;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.RemovedWal;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.timeline.ArchivedRange;
import dev.matriarch.protocol.timeline.TimelineHistory;
import dev.matriarch.protocol.timeline.WalGap;
import java.sql.SQLException;
import java.util.Optional;

/** The WAL of the leader, as its server describes it. */
record LeaderHistory(int timeline, TimelineHistory history, RemovedWal.Retained retained) {
  static LeaderHistory read(PostgresHost host, NodeState node, Upstream leader)
      throws SQLException {
    var logins = leader.logins(host.agent(), node.dynamic());
    var server = new ReplicationProtocol(PgConnection.to(leader.postgres(), logins.replication()));
    return new LeaderHistory(
        node.timeline(),
        server.timelineHistory(node.timeline()).orElse(TimelineHistory.EMPTY),
        new RemovedWal(
                host.local(),
                PgConnection.to(leader.postgres(), leader.reader(host.agent(), node.dynamic())))
            .retained());
  }

  /** Empty if the leader still has the WAL at {@code from}. */
  Optional<RepositoryFeed> feed(String stanza, Lsn from) {
    var size = retained.segmentBytes();
    return WalGap.between(from, retained.from())
        .map(it -> new RepositoryFeed(stanza, ArchivedRange.of(it, timeline, history, size), size));
  }
}
