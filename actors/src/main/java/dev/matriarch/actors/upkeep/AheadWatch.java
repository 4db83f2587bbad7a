package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.postgres.sql.SourceServer;
import dev.matriarch.protocol.lifecycle.standby.AheadRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.ReplayedWal;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the leader's primary whether the local standby is ahead of it; see {@link AheadRules}. This
 * is no operation, because a failover must not wait for the answer of a dead primary.
 */
public final class AheadWatch {
  private static final Logger LOG = LoggerFactory.getLogger(AheadWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(2);

  private final PostgresHost host;
  private final NodeInbox inbox;
  private final RepeatedCheck checks;

  public AheadWatch(PostgresHost host, NodeInbox inbox, Problems problems) {
    this.host = host;
    this.inbox = inbox;
    checks = new RepeatedCheck("compare the WAL position with the leader's", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    var replayed = AheadRules.suspicion(node);
    var leader = replayed.flatMap(it -> Upstream.of(node, it.leader()));
    var postmaster = node.postgres().postmaster().map(ProcessId::of);
    if (leader.isEmpty() || postmaster.isEmpty()) {
      checks.suspend(); // under load, a suspicion comes and goes on a standby fed by the archive
      return;
    }
    checks.run(
        now,
        () -> {
          var finding = ask(replayed.orElseThrow(), leader.get(), node.dynamic());
          // After a restart, the directory may hold other data.
          if (finding.isPresent() && postmaster.get().alive()) {
            store(finding.get());
          }
        });
  }

  private Optional<String> ask(ReplayedWal replayed, Upstream leader, DynamicSettings dynamic) {
    try {
      var server =
          SourceServer.ask(leader.postgres(), leader.logins(host.agent(), dynamic).replication());
      var finding =
          ControlFile.read(host.dataDir())
              .filter(_ -> server.isPrimary())
              .flatMap(it ->
                  replayed.aheadOf(server.systemIdentifier(), server.end(), it.walSegmentBytes()));
      return finding.isPresent() && replayedTimeline() == replayed.end().timeline()
          ? finding
          : Optional.empty();
    } catch (SQLException e) {
      LOG.debug("could not compare the WAL position with the leader's: {}", e.getMessage());
      return Optional.empty();
    }
  }

  /** Without a WAL receiver, the status shows a new timeline only after the next restartpoint. */
  private int replayedTimeline() throws SQLException {
    var local = new ReplicationProtocol(PgConnection.localReplication(host.settings()));
    return local.identifySystem().position().timeline();
  }

  private void store(String finding) throws IOException {
    host.resources().mark().setAhead(host.dataDir(), finding);
    inbox.send(NodeInput.Poll::new);
  }
}
