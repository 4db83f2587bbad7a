package dev.matriarch.actors.operation;

import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Remains;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.ReplicaScript;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a standby while the cluster has no leader. The operation includes the replay of the WAL
 * archive: the member is no candidate meanwhile, so it is not elected with a part of its WAL.
 *
 * @param hasLeader asked repeatedly; streaming from a leader replaces the rest of the replay
 */
record CloneFromBackup(
    PostgresHost host,
    DynamicSettings dynamic,
    List<ReplicaMethod.Script> methods,
    RestoreLimit limit,
    BooleanSupplier hasLeader) {
  private static final Logger LOG = LoggerFactory.getLogger(CloneFromBackup.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(250);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

  private static final String HAS_NO_MORE_WAL =
      """
      SELECT FROM pg_stat_activity
       WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval'\
      """;

  Outcome run(BooleanSupplier mayFollow, Consumer<Guardian> watching) {
    return host.withToolsForClone(
        Optional::empty,
        tools -> {
          var moved = new Remains(host.dataDir()).replace(host.ownDirectories());
          var filled = moved instanceof Outcome.Failed ? moved : fill(tools);
          if (filled instanceof Outcome.Failed) {
            return filled;
          }
          // Without a leader, only the restored data may show the version.
          var started =
              mayFollow.getAsBoolean()
                  ? host.withTools(it -> host.standbyOfArchive(it, dynamic, limit, watching))
                  : host.startStandby(dynamic, Optional.empty(), watching);
          var replayed = started instanceof Outcome.Failed ? started : awaitReplay();
          return replayed instanceof Outcome.Failed ? keepCopy(replayed) : replayed;
        });
  }

  private Outcome fill(Tools tools) {
    Outcome filled = new Outcome.Failed("no method in create_replica_methods has no_leader set");
    for (var method : methods) {
      var agent = host.agent();
      var user = tools.user().switchTo();
      filled =
          new ReplicaScript(
                  method,
                  user,
                  agent.scope(),
                  host.settings(),
                  host.resources().mark(),
                  host.resources().generation().get())
              .withoutLeader();
      if (!(filled instanceof Outcome.Failed(var reason))
          || Thread.currentThread().isInterrupted()) {
        break;
      }
      LOG.warn("could not create a replica: {}", reason);
    }
    return filled;
  }

  private Outcome awaitReplay() {
    LOG.info("the backup is restored; replaying the WAL archive");
    try {
      while (!hasLeader.getAsBoolean() && !hasNoMoreWal()) {
        if (RunningPostmaster.find(host.dataDir()).isEmpty()) {
          return new Outcome.Failed("PostgreSQL stopped while it replayed the WAL archive");
        }
        Thread.sleep(POLL_EVERY);
      }
      return new Outcome.Done("restored from a backup");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Outcome.Failed("canceled while PostgreSQL replayed the WAL archive");
    }
  }

  /** A standby accepts no connection until it is consistent. */
  private boolean hasNoMoreWal() {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT);
        var statement = connection.createStatement();
        var row = statement.executeQuery(HAS_NO_MORE_WAL)) {
      return row.next();
    } catch (SQLException _) {
      return false;
    }
  }

  /** Another copy of the same backup would start no better, and would fill the disk. */
  private Outcome keepCopy(Outcome failure) {
    try {
      host.resources().mark().clear();
      return failure;
    } catch (IOException e) {
      return new Outcome.Failed("could not remove the rebuild marker file: " + e);
    }
  }
}
