package dev.matriarch.replacement;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Commits on the local primary, and brings the archive up to date. A recovery stops at the first
 * commit after its target, so it needs one, also in an idle cluster.
 */
public record WalSwitch(PostgresHost host) {
  private static final String ARCHIVES =
      """
      SELECT name FROM pg_settings WHERE name IN ('archive_command', 'archive_library')
      AND setting <> '' AND current_setting('archive_mode') <> 'off'
      """;

  private static final Duration POLL_EVERY = Duration.ofMillis(100);

  /**
   * Blocks until the primary has archived the segment, or has archived nothing for {@code
   * pg_ctl_timeout}.
   */
  public void run() throws IOException, SQLException, InterruptedException {
    var patience = host.settings().pgCtlTimeout();
    String segment;
    Archiver.Settings settings;
    try (var connection = host.local().open(PgConnection.SHORT_JOB, patience)) {
      Sql.execute(connection, "SET synchronous_commit = local");
      Sql.execute(connection, "SELECT txid_current()");
      if (Sql.value(connection, ARCHIVES).isEmpty()) {
        return;
      }
      settings = Archiver.settings(connection);
      segment = Sql.value(connection, "SELECT pg_walfile_name(pg_switch_wal())").orElseThrow();
    }
    var archiver = new StallDetector<Optional<String>>(patience);
    var queue = new ArchiveQueue(host.dataDir());
    var bytes = settings.segmentBytes();
    var start = new Position(WalName.timeline(segment), new Lsn(WalName.start(segment, bytes)));
    while ((settings.isOn() && !queue.unqueued(start, bytes).isEmpty())
        || queue.next().filter(it -> it.compareTo(segment) <= 0).isPresent()) {
      archiver.observe(queue.next(), System.nanoTime());
      if (archiver.isStalled(System.nanoTime())) {
        throw new StepFailure(
            "WAL segment %s was not archived: the archiver has made no progress for %d s"
                .formatted(segment, patience.toSeconds()));
      }
      // After three failures the archiver would sleep for a minute.
      ArchiveCommands.wakeArchiver(host.dataDir());
      Thread.sleep(POLL_EVERY);
    }
  }
}
