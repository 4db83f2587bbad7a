package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.status.text.ProgressText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes the leader's {@link BackupReport} for operators. */
public final class BackupText {
  private static final String RUN = ". Run: matriarch backup";

  private BackupText() {}

  /** One line with the age of the last good backup; empty if the repository was not read. */
  public static Optional<String> summary(BackupReport report, Instant now) {
    var running =
        report
            .job()
            .filter(it -> it.result().isEmpty())
            .map(it ->
                "; a backup is running (%s)"
                    .formatted(
                        ProgressText.of(
                            it.percent(), it.remainingSeconds().map(Duration::ofSeconds))))
            .orElse("");
    return report
        .repository()
        .map(repository ->
            repository
                .last()
                .map(it -> "%s ago (%s, %s)".formatted(text(age(it, now)), it.type(), it.label()))
                .orElse(repository.error().isPresent() ? "unknown" : "none"))
        .map(it ->
            "Last good backup: "
                + it
                + running
                + report.tests().map(tests -> tested(tests, now)).orElse(""));
  }

  private static String tested(RestoreTestReport tests, Instant now) {
    return tests
            .current()
            .map(it ->
                "; restore test %s %s ago"
                    .formatted(
                        it.error().isEmpty() ? "passed" : "failed",
                        text(age(it.finishedAt(), now))))
            .orElse(
                tests.last().isEmpty()
                    ? "; no restore test yet"
                    : "; no restore test since the data or the repository was replaced")
        + tests
            .canceled()
            .map(it ->
                "; a test on %s was canceled, because %s, and is repeated automatically"
                    .formatted(it.member(), it.reason()))
            .orElse("");
  }

  /** A sentence whose subject, the leader, is left out. */
  public static Optional<String> failedTest(RestoreTestReport tests) {
    return tests
        .current()
        .flatMap(it ->
            it.error()
                .map(why -> "reports a failed restore test on %s: %s".formatted(it.member(), why)));
  }

  /** A sentence whose subject, the leader, is left out. */
  public static String problem(BackupReport.ArchiverFailure failure) {
    return "has been unable to archive WAL file %s since %s. PostgreSQL's log has the output of archive_command"
        .formatted(failure.file(), Instant.ofEpochSecond(failure.since()));
  }

  /** Sentences whose subject, the leader, is left out. */
  public static List<String> problems(BackupReport report, BackupSettings settings, Instant now) {
    var problems = new ArrayList<String>();
    if (report.repository().isEmpty()) {
      return problems;
    }
    var repository = report.repository().get();
    var last = repository.last();
    var isRunning = report.job().filter(it -> it.result().isEmpty()).isPresent();
    // The first backup creates the stanza.
    repository
        .error()
        .filter(_ -> last.isPresent() || !isRunning)
        .ifPresent(it -> problems.add("cannot use the backup repository: " + it));
    if (last.isEmpty() && repository.error().isEmpty() && !isRunning) {
      problems.add("has no good backup in stanza " + settings.stanza() + RUN);
    }
    last.map(it -> age(it, now))
        .filter(it -> it.compareTo(settings.maxAge()) > 0)
        .ifPresent(_ -> problems.add("has no good backup younger than backup.max_age" + RUN));
    repository
        .hole()
        .ifPresent(it ->
            problems.add(
                "found a hole in the WAL archive: %s is missing, so a recovery from the last good backup would stop early%s"
                    .formatted(it, RUN)));
    for (var other : repository.others().orElse(List.of())) {
      problem(other, settings, now)
          .ifPresent(
              it -> problems.add("%s in repo%d%s --repo %2$d".formatted(it, other.number(), RUN)));
    }
    repository.damage().ifPresent(it -> problems.add("reports that " + damaged(it, last)));
    report.job().flatMap(it -> failure(it, repository)).ifPresent(problems::add);
    return problems;
  }

  /** The consequence of a damaged backup, and what to do. */
  public static String damaged(BackupReport.Damage damage, Optional<BackupReport.Backup> last) {
    return damage.text()
        + last.map(it ->
                ". Until a backup is good, WAL accumulates in the repository after the last good"
                    + " one, "
                    + it.label())
            .orElse("")
        + ". Repair or drop these relations, or switch over to an undamaged member and"
        + " reinitialize this one. Then run: matriarch backup --type full";
  }

  /** The backup is good, but the repository grows. */
  public static String notExpired(String label, String reason) {
    return "backup %s is good, but older ones could not be expired: %s".formatted(label, reason);
  }

  /** Empty if the repository's state says the same, or a later backup is good. */
  private static Optional<String> failure(
      BackupReport.Job job, BackupReport.Repository repository) {
    if (job.result().map(BackupReport.Result::succeeded).orElse(true)) {
      return Optional.empty();
    }
    var text = job.result().orElseThrow().text();
    var last = repository.last();
    if (last.filter(it -> text.startsWith(notExpired(it.label(), ""))).isPresent()) {
      return Optional.of("reports that " + text);
    }
    var isCovered =
        last.filter(it -> it.startedAt() * 1000 > job.id()).isPresent()
            || repository.error().filter(text::startsWith).isPresent()
            || repository.damage().filter(it -> text.startsWith(it.text())).isPresent();
    return isCovered ? Optional.empty() : Optional.of("could not take a backup: " + text);
  }

  private static Optional<String> problem(
      BackupReport.Other other, BackupSettings settings, Instant now) {
    if (other.last().isEmpty()) {
      return Optional.of("has no good backup");
    }
    return age(other.last().get(), now).compareTo(settings.maxAge()) > 0
        ? Optional.of("has no good backup younger than backup.max_age")
        : other.hole().map("found a hole in the WAL archive: %s is missing"::formatted);
  }

  private static Duration age(BackupReport.Backup backup, Instant now) {
    return age(backup.finishedAt(), now);
  }

  private static Duration age(long epochSeconds, Instant now) {
    return Duration.ofSeconds(Math.max(0, now.getEpochSecond() - epochSeconds));
  }

  /** An age, such as {@code 3 h}. */
  public static String text(Duration age) {
    if (age.toHours() < 2) {
      return age.toMinutes() + " min";
    }
    return age.toDays() < 2 ? age.toHours() + " h" : age.toDays() + " days";
  }
}
