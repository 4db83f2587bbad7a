package dev.matriarch.http.status;

import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.response.BackupStatus;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import java.time.Instant;
import java.util.Locale;

/** A member's {@code backup} field in {@code /cluster} and {@code /patroni}. */
final class BackupJson {
  private BackupJson() {}

  static BackupStatus of(BackupReport report, Instant now) {
    var repository = report.repository();
    return new BackupStatus(
        BackupText.summary(report, now),
        report.recovered(),
        repository.flatMap(it -> it.last()).map(BackupJson::backup),
        repository
            .flatMap(it -> it.recent())
            .map(all -> all.stream().map(BackupJson::backup).toList()),
        repository.flatMap(it -> it.hole()),
        repository.flatMap(it -> it.error()),
        report.archiver().map(it -> time(it.since())),
        report.job().map(BackupJson::job),
        report
            .tests()
            .flatMap(RestoreTestReport::current)
            .map(it -> new BackupStatus.TestResult(it.member(), time(it.finishedAt()), it.error())),
        report.tests().flatMap(RestoreTestReport::job).map(BackupJson::testJob));
  }

  private static BackupStatus.Backup backup(BackupReport.Backup backup) {
    return new BackupStatus.Backup(backup.label(), backup.type(), time(backup.finishedAt()));
  }

  private static BackupStatus.TestJob testJob(RestoreTestReport.Job job) {
    return new BackupStatus.TestJob(
        job.id(), job.state().name().toLowerCase(Locale.ROOT), job.text());
  }

  private static BackupStatus.Job job(BackupReport.Job job) {
    return new BackupStatus.Job(
        job.id(),
        job.result().map(it -> it.succeeded() ? "done" : "failed").orElse("running"),
        job.percent(),
        job.result().filter(it -> it.succeeded()).map(it -> it.text()),
        job.result().filter(it -> !it.succeeded()).map(it -> it.text()),
        job.remainingSeconds());
  }

  private static String time(long epochSeconds) {
    return Instant.ofEpochSecond(epochSeconds).toString();
  }
}
