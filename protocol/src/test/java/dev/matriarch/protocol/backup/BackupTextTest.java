package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.BackupReport.Job;
import dev.matriarch.protocol.status.backup.BackupReport.Repository;
import dev.matriarch.protocol.status.backup.BackupReport.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupTextTest {
  private static final Instant END = Instant.ofEpochSecond(2000);
  private static final Repository GOOD =
      new Repository(
          Optional.of(new BackupReport.Backup("1F", "full", 1000, 2000)),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  @ParameterizedTest
  @CsvSource({"-PT5M, 0 min", "PT119M, 119 min", "PT2H, 2 h", "PT47H, 47 h", "PT48H, 2 days"})
  void theSummaryHasTheAge(Duration age, String text) {
    assertThat(BackupText.summary(report(GOOD, Optional.empty()), END.plus(age)))
        .contains("Last good backup: %s ago (full, 1F)".formatted(text));
  }

  @Test
  void aBackupIsOverdueAfterItsMaximumAge() {
    var report = report(GOOD, Optional.empty());

    assertThat(problems(report, END.plus(Duration.ofHours(36)))).isEmpty();
    assertThat(problems(report, END.plus(Duration.ofHours(37))))
        .containsExactly("has no good backup younger than backup.max_age. Run: matriarch backup");
  }

  @Test
  void anUnreadableRepositoryIsNotReportedAsEmptyNorTwice() {
    var unread =
        new Repository(Optional.empty(), Optional.empty(), Optional.of("denied"), Optional.empty());
    var report = report(unread, failedAt(3000));

    assertThat(BackupText.summary(report, END)).contains("Last good backup: unknown");
    assertThat(problems(report, END)).containsExactly("cannot use the backup repository: denied");
  }

  @Test
  void aFailedBackupIsShownUntilALaterOneIsGood() {
    assertThat(problems(report(GOOD, failedAt(3000)), END))
        .containsExactly("could not take a backup: denied");
    assertThat(problems(report(GOOD, failedAt(999)), END)).isEmpty();
  }

  @Test
  void aMissingBackupIsNoProblemWhileOneIsBeingTaken() {
    var empty =
        new Repository(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    assertThat(problems(report(empty, Optional.empty()), END)).hasSize(1);
    assertThat(problems(report(empty, Optional.of(new Job(1, 40, Optional.empty()))), END))
        .isEmpty();
  }

  @Test
  void aDamagedBackupIsReportedOnceAndAlsoByTheNextLeader() {
    var damage = BackupReport.Damage.of("2F", List.of("a", "b", "c", "d", "e", "f", "g"));
    var repository =
        new Repository(
            GOOD.last(),
            GOOD.hole(),
            GOOD.error(),
            GOOD.others(),
            Optional.of(damage),
            Optional.empty());
    var job = new Job(3_000_000, 100, failure(BackupText.damaged(damage, GOOD.last())));

    assertThat(problems(report(repository, Optional.of(job)), END))
        .isEqualTo(problems(report(repository, Optional.empty()), END))
        .singleElement()
        .asString()
        .contains("2F", "a, b, c, d, e and 2 more files", "WAL accumulates", "1F");
  }

  @Test
  void aFailedExpiryIsReportedAlthoughItsBackupIsGood() {
    var job = new Job(999_000, 100, failure(BackupText.notExpired("1F", "denied")));

    assertThat(problems(report(GOOD, Optional.of(job)), END))
        .containsExactly(
            "reports that backup 1F is good, but older ones could not be expired: denied");
  }

  @Test
  void theSummaryHasTheRemainingTimeOfABackup() {
    var job = new Job(1, 40, Optional.empty(), Optional.of(170L));

    assertThat(BackupText.summary(report(GOOD, Optional.of(job)), END).orElseThrow())
        .endsWith("; a backup is running (40%, about 3 min left)");
  }

  private static Optional<Result> failure(String text) {
    return Optional.of(new Result(false, text));
  }

  private static Optional<Job> failedAt(long second) {
    return Optional.of(new Job(second * 1000, 0, Optional.of(new Result(false, "denied"))));
  }

  private static BackupReport report(Repository repository, Optional<Job> job) {
    return new BackupReport(Optional.of(repository), Optional.empty(), job);
  }

  private static List<String> problems(BackupReport report, Instant now) {
    return BackupText.problems(report, new BackupSettings("main", Duration.ofHours(36)), now);
  }
}
