package dev.matriarch.backup.job;

import dev.matriarch.backup.repository.InstalledPgBackRest;
import dev.matriarch.backup.repository.Meter;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.backup.ExpiryRules;
import dev.matriarch.protocol.backup.FirstBackup;
import dev.matriarch.protocol.backup.FormatRules;
import dev.matriarch.protocol.backup.LabelZone;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.BackupReport.Result;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
  private final FormatRules members;
  private final BackgroundTask thread = new BackgroundTask("backup", this::run);
  private final Meter copied = new Meter();
  private volatile Optional<String> canceled = Optional.empty();
  private volatile Optional<Result> result = Optional.empty();

  BackupJob(
      BackupRequest request,
      boolean isAutomatic,
      PgBackRest pgBackRest,
      RepositoryWatch repository,
      FormatRules members) {
    this.request = request;
    this.isAutomatic = isAutomatic;
    this.pgBackRest = pgBackRest;
    this.repository = repository;
    this.members = members;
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
    var ended = result;
    return new BackupReport.Job(
        id,
        copied.percent(),
        ended,
        ended.isEmpty() ? copied.remaining().map(Duration::toSeconds) : Optional.empty());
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
    var format = format(stanza);
    var options = new ArrayList<>(format.options());
    options.add("--no-expire-auto");
    // An aborted backup may have changes that the cluster has abandoned since. pgBackRest would
    // reuse its files by their modification times, which a restore preserves.
    options.add("--no-resume");
    if (mismatch.isPresent()) {
      pgBackRest.write("stanza-upgrade", List.of(), _ -> {});
    }
    var lacksBase = BackupRules.needsFull(stanza, repository.lineage(), request);
    if (mismatch.isPresent() || format.needsFull() || lacksBase) {
      options.add("--type=full");
    } else {
      request.type().ifPresent(it -> options.add("--type=" + it));
    }
    request.repository().ifPresent(it -> options.add("--repo=" + it));
    try {
      copy(options, stanza.labels());
    } catch (PgBackRest.Failure e) {
      // It also compares with the labels of expired backups, which only this error shows.
      if (!e.detail().contains("is not later than latest backup label")) {
        throw e;
      }
      copy(options, List.of(e.detail()));
    }

    var after = pgBackRest.info();
    var taken =
        after.backups().stream()
            .filter(it -> !stanza.backups().contains(it))
            .reduce((_, last) -> last);
    // The backups of the former data are the way back from an upgrade, and the older ones from a
    // restore, which can abandon the newest.
    var expiryFailure =
        taken.isPresent() && mismatch.isEmpty() && !isAutomatic && !lacksBase
            ? expire(new ExpiryRules(after, repository.lineage(), taken.get()))
            : Optional.<String>empty();
    var checked = repository.check();
    if (taken.isPresent() && taken.get().hasErrors()) {
      throw new PgBackRest.Failure(
          BackupText.damaged(repository.damage(taken.get()), checked.last()));
    }
    var label =
        checked
            .last()
            .filter(it -> stanza.backups().stream().noneMatch(old -> old.summary().equals(it)))
            .orElseThrow(() ->
                new PgBackRest.Failure(
                    "pgBackRest finished, but no new good backup was found: "
                        + checked.error().orElse("see `matriarch backup --list`")))
            .label();
    if (expiryFailure.isPresent()) {
      throw new PgBackRest.Failure(BackupText.notExpired(label, expiryFailure.get()));
    }
    return label;
  }

  private void copy(List<String> options, List<String> labels) throws IOException {
    pgBackRest
        .withVariable("TZ", LabelZone.of(labels, Instant.now(), ZoneId.systemDefault()))
        .write("backup", options, copied);
  }

  /** Returns why it has failed. */
  private Optional<String> expire(ExpiryRules rules) throws IOException {
    try {
      new BackupExpiry(pgBackRest, rules.taken().database().repository()).run(rules);
      return Optional.empty();
    } catch (PgBackRest.Failure e) {
      return Optional.of(RepositoryWatch.reason(e));
    }
  }

  /** Only the repository that the agent configures gets its format from the agent. */
  private FormatOptions format(Stanza stanza) {
    if (repository.subject().configured().isEmpty() || request.repository().orElse(1) != 1) {
      return FormatOptions.NONE;
    }
    var host = pgBackRest.host();
    var own = InstalledPgBackRest.version(OsUser.of(host.dataDir()).switchTo());
    return own.isEmpty()
        ? FormatOptions.NONE
        : FormatOptions.of(stanza, members.with(host.agent().name(), own), repository.formats());
  }
}
