package dev.matriarch.actors.backup;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.FirstBackup;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.status.BackupReport;
import dev.matriarch.protocol.status.BackupReport.Result;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One backup, on a thread of its own. It succeeds if it becomes the last good backup. */
final class BackupJob {
  private static final Logger LOG = LoggerFactory.getLogger(BackupJob.class);

  private final long id = System.currentTimeMillis();
  private final BackupRequest request;
  private final boolean isAutomatic;
  private final PgBackRest pgBackRest;
  private final RepositoryWatch repository;
  private final BackgroundTask thread = new BackgroundTask("backup", this::run);
  private volatile int percent;
  private volatile Optional<String> canceled = Optional.empty();
  private volatile Optional<Result> result = Optional.empty();

  BackupJob(
      BackupRequest request,
      boolean isAutomatic,
      PgBackRest pgBackRest,
      RepositoryWatch repository) {
    this.request = request;
    this.isAutomatic = isAutomatic;
    this.pgBackRest = pgBackRest;
    this.repository = repository;
  }

  void start() {
    thread.start();
  }

  boolean isAutomatic() {
    return isAutomatic;
  }

  boolean isCanceled() {
    return canceled.isPresent();
  }

  boolean fulfills(BackupRequest other) {
    return isAutomatic ? FirstBackup.fulfills(request, other) : other.isFulfilledBy(request);
  }

  BackupReport.Job report() {
    return new BackupReport.Job(id, percent, result);
  }

  boolean isRunning() {
    return result.isEmpty();
  }

  void cancel(String reason) {
    if (canceled.isEmpty()) {
      canceled = Optional.of("it was canceled, because " + reason);
      thread.interrupt();
    }
  }

  private void run() {
    var ended = new Result(false, "an internal error occurred. See the agent's log");
    if (isAutomatic) {
      LOG.info("taking the first backup, because the repository has none of this data");
    }
    try {
      ended = new Result(true, backUp());
      LOG.info("backup {} is complete", ended.text());
    } catch (IOException | SQLException | InterruptedException | RuntimeException e) {
      ended = new Result(false, canceled.orElseGet(() -> RepositoryWatch.reason(e)));
      LOG.warn("could not take a backup: {}", ended.text());
      repository.checkSoon();
    } finally {
      result = Optional.of(ended);
    }
  }

  private Stanza readOrCreateStanza() throws IOException {
    var stanza = pgBackRest.info();
    if (!repository.needsCreation(stanza)) {
      return stanza;
    }
    pgBackRest.write("stanza-create", List.of(), _ -> {});
    repository.checkSoon();
    return pgBackRest.info();
  }

  /** Returns the label. */
  private String backUp() throws IOException, SQLException, InterruptedException {
    var stanza = readOrCreateStanza();
    var mismatch = repository.mismatch(stanza);
    var obstacle =
        BackupRules.unavailable(stanza).or(() -> mismatch.flatMap(it -> it.refusal(request)));
    if (obstacle.isPresent()) {
      throw new PgBackRest.Failure(obstacle.get());
    }
    var options = request.type().map(it -> List.of("--type=" + it)).orElse(List.of());
    if (mismatch.isPresent()) {
      pgBackRest.write("stanza-upgrade", List.of(), _ -> {});
      // The backups of the former data are the way back from the upgrade.
      options = List.of("--type=full", "--no-expire-auto");
    } else if (isAutomatic) {
      options = List.of(options.getFirst(), "--no-expire-auto");
    }
    var chosen = request.repository().map(it -> "--repo=" + it);
    pgBackRest.write(
        "backup", Stream.concat(options.stream(), chosen.stream()).toList(), it -> percent = it);
    var after = repository.check();
    return after
        .last()
        .filter(it -> stanza.backups().stream().noneMatch(old -> old.summary().equals(it)))
        .orElseThrow(() ->
            new PgBackRest.Failure(
                "pgBackRest finished, but no new good backup was found: "
                    + after.error().orElse("check the agent's log for invalid page checksums")))
        .label();
  }
}
