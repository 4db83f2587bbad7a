package dev.matriarch.actors.restore;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.connection.PgConnection;
import dev.matriarch.actors.postgres.connection.Sql;
import dev.matriarch.actors.postgres.file.ArchiveQueue;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.actors.replacement.StepFailure;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Brings the archive up to date. A recovery stops at the first commit after its target, so it needs
 * one, also in an idle cluster.
 */
record WalSwitch(PostgresHost host) {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration POLL_EVERY = Duration.ofMillis(100);

  /** Blocks until the primary has archived the segment. */
  void run() throws IOException, SQLException, InterruptedException {
    String segment;
    try (var connection = host.local().open(PgConnection.SHORT_JOB, PATIENCE)) {
      Sql.execute(connection, "SET synchronous_commit = local");
      Sql.execute(connection, "SELECT txid_current()");
      segment = Sql.value(connection, "SELECT pg_walfile_name(pg_switch_wal())").orElseThrow();
    }
    var deadline = HostClock.now().plus(PATIENCE);
    var queue = new ArchiveQueue(host.dataDir());
    while (!queue.deferred().isEmpty()
        || queue.next().filter(it -> it.compareTo(segment) <= 0).isPresent()) {
      if (HostClock.now().compareTo(deadline) > 0) {
        throw new StepFailure(
            "WAL segment %s was not archived within %d s".formatted(segment, PATIENCE.toSeconds()));
      }
      Thread.sleep(POLL_EVERY);
    }
  }
}
