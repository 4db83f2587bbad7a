package dev.matriarch.backup.job;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.status.backup.BackupReport.ArchiverFailure;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Detects that the primary's archiver does not get past a file. */
final class ArchiverWatch {
  private static final Duration EVERY = Duration.ofSeconds(2);

  /** A command that hangs, or is empty, leaves no failure in {@code pg_stat_archiver}. */
  private static final Duration STALLED_AFTER = Duration.ofSeconds(30);

  private final PostgresHost host;
  private final Runnable recovered;
  private final Problems problems;
  private final RepeatedCheck checks;
  private final RepeatedCheck leftovers;
  private volatile Optional<ArchiverFailure> waiting = Optional.empty();
  private volatile Optional<ArchiverFailure> failure = Optional.empty();

  ArchiverWatch(PostgresHost host, Problems problems, Runnable recovered) {
    this.host = host;
    this.problems = problems;
    this.recovered = recovered;
    checks = new RepeatedCheck("check the archiver", EVERY, problems);
    leftovers = new RepeatedCheck("look for unarchived WAL", EVERY, problems);
  }

  /** Does not block. A primary that misses a probe keeps its failure. */
  Optional<ArchiverFailure> look(NodeState node, boolean archives, Duration now) {
    if (!archives || !node.holdsLease() || node.followsSource()) {
      checks.suspend(now);
      waiting = Optional.empty();
      failure = Optional.empty();
    } else if (node.servesAsLeader() && !node.awaitsFirstStandby(now)) {
      checks.run(now, () -> check(Instant.now().getEpochSecond()));
    }
    lookAfterStop(node, now);
    var known = failure;
    problems.report(ConditionCode.ARCHIVE_FAILING, "archiver", known.map(BackupText::problem));
    return known;
  }

  /** No archiver runs in a stopped cluster, and its hosts may be about to be given up. */
  private void lookAfterStop(NodeState node, Duration now) {
    var isStopped = node.mode().isStopped() && node.instance(now) instanceof Instance.Stopped;
    if (isStopped) {
      leftovers.find(host.dataDir(), now, new ArchiveQueue(host.dataDir())::next);
    } else {
      leftovers.suspend(now);
    }
    problems.report(
        "WAL left by the stop",
        leftovers
            .finding()
            .map(it ->
                ConditionCode.UNARCHIVED_WAL
                    .of(
                        "has not archived its WAL from %s on, so a restore would lack the last commits"
                            .formatted(it))
                    .advise(
                        "Keep this member's disks until you have repaired archiving and run:"
                            + " matriarch start-cluster")));
  }

  private void check(long now) throws IOException, SQLException {
    var next = new ArchiveQueue(host.dataDir()).next();
    var before = waiting;
    if (!next.equals(before.map(ArchiverFailure::file))) {
      waiting = next.map(it -> new ArchiverFailure(it, now));
      if (failure.isPresent()) {
        failure = Optional.empty();
        recovered.run();
      }
    } else if (failure.isEmpty() && before.isPresent() && isStuck(before.get(), now)) {
      failure = before;
    }
  }

  private boolean isStuck(ArchiverFailure file, long now) throws SQLException {
    return now - file.since() >= STALLED_AFTER.toSeconds() || isFailing();
  }

  private boolean isFailing() throws SQLException {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Archiver.isFailing(connection);
    }
  }
}
