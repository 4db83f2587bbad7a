package dev.matriarch.actors.backup;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.protocol.status.BackupReport.ArchiverFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects that the primary's archiver does not get past a file. */
final class ArchiverWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiverWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(2);

  /** A command that hangs, or is empty, leaves no failure in {@code pg_stat_archiver}. */
  private static final Duration STALLED_AFTER = Duration.ofMinutes(1);

  private final PostgresHost host;
  private final Runnable recovered;
  private Optional<ArchiverFailure> waiting = Optional.empty();
  private volatile Optional<ArchiverFailure> failure = Optional.empty();

  ArchiverWatch(PostgresHost host, Runnable recovered) {
    this.host = host;
    this.recovered = recovered;
  }

  Optional<ArchiverFailure> failure() {
    return failure;
  }

  /** Ends when the thread is interrupted. */
  void run() throws InterruptedException {
    while (true) {
      try {
        check(Instant.now().getEpochSecond());
      } catch (IOException | UncheckedIOException | SQLException e) {
        LOG.debug("could not check the WAL archiver", e);
      }
      Thread.sleep(EVERY);
    }
  }

  private void check(long now) throws IOException, SQLException {
    var next = new ArchiveQueue(host.dataDir()).next();
    if (!next.equals(waiting.map(ArchiverFailure::file))) {
      waiting = next.map(it -> new ArchiverFailure(it, now));
      if (failure.isPresent()) {
        failure = Optional.empty();
        recovered.run();
      }
    } else if (waiting.isPresent()
        && failure.isEmpty()
        && (now - waiting.get().since() >= STALLED_AFTER.toSeconds() || isFailing())) {
      failure = waiting;
    }
  }

  private boolean isFailing() throws SQLException {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Archiver.isFailing(connection);
    }
  }
}
