package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The {@code backup} field and the metrics. */
class BackupStatusTest {
  static final BackupReport DAMAGED =
      new BackupReport(
          Optional.of(
              new BackupReport.Repository(
                  Optional.of(new BackupReport.Backup("1F", "full", 60, 120)),
                  Optional.of("00000002.history"),
                  Optional.empty(),
                  Optional.empty())),
          Optional.of(new BackupReport.ArchiverFailure("00000003.history", 180)),
          Optional.of(new BackupReport.Job(7, 40, Optional.empty())));

  @Test
  void theFieldHasTheBackupTheArchiveAndTheJob() {
    assertThat(Json.write(BackupJson.of(DAMAGED, Instant.ofEpochSecond(420))))
        .isEqualTo(
            """
            {"text": "Last good backup: 5 min ago (full, 1F); a backup is running (40%)", \
            "last": {"label": "1F", "type": "full", "finished_at": "1970-01-01T00:02:00Z"}, \
            "hole": "00000002.history", "archive_failing_since": "1970-01-01T00:03:00Z", \
            "job": {"id": 7, "state": "running", "percent": 40}}\
            """);
  }

  @Test
  void onlyALeaderThatWatchesBackupsHasTheMetrics() {
    var labels = "{scope=\"main\",name=\"db2\"} ";

    assertThat(metrics(Views.leader().backup(DAMAGED)))
        .contains(
            "matriarch_backup_last_success_timestamp_seconds" + labels + "120\n",
            "matriarch_backup_max_age_seconds" + labels + "129600\n",
            "matriarch_backup_repository_error" + labels + "0\n",
            "matriarch_archive_hole" + labels + "1\n")
        .containsPattern("matriarch_archive_failing_seconds\\{.*} [1-9]");
    assertThat(metrics(Views.leader()) + metrics(Views.replica().backup(DAMAGED)))
        .doesNotContain("matriarch_backup", "matriarch_archive");
  }

  @Test
  void theLastRestoreTestCountsWhateverTheClocksSayUnlessItWasCanceled() {
    var passed =
        RestoreTestReport.NONE.after(
            new RestoreTestReport.Job(1, RestoreTestReport.State.PASSED, ""), "db1", 300, "");
    var failed =
        passed
            .after(
                new RestoreTestReport.Job(2, RestoreTestReport.State.FAILED, "damaged"),
                "db3",
                240,
                "")
            .after(
                new RestoreTestReport.Job(3, RestoreTestReport.State.CANCELED, "promoted"),
                "db3",
                360,
                "");
    assertThat(failed.merged(passed.last(), passed.canceled())).isEqualTo(failed);
    var report =
        BackupReport.of(
                Optional.of(DAMAGED),
                passed.merged(failed.last(), failed.canceled()),
                Optional.empty())
            .orElseThrow();

    assertThat(Json.write(BackupJson.of(report, Instant.ofEpochSecond(420))))
        .contains(
            "; restore test failed 3 min ago",
            "on db3 was canceled, because promoted",
            "\"error\": \"damaged\"");
    assertThat(metrics(Views.replica().backup(report)))
        .containsPattern("matriarch_restore_test_failed.*} 1\n")
        .containsPattern("matriarch_restore_test_last_success_timestamp_seconds.*} 300\n");
    assertThat(metrics(Views.leader())).doesNotContain("matriarch_restore_test");
  }

  @Test
  void theResultForReplacedDataIsNotShown() {
    var job = new RestoreTestReport.Job(1, RestoreTestReport.State.PASSED, "");
    var tests = RestoreTestReport.NONE.after(job, "db1", 300, "").withOutdated(true);
    var report = BackupReport.of(Optional.of(DAMAGED), tests, Optional.empty()).orElseThrow();

    assertThat(Json.write(BackupJson.of(report, Instant.ofEpochSecond(420))))
        .contains("; no restore test since the data or the repository was replaced")
        .doesNotContain("last_test");
    assertThat(metrics(Views.replica().backup(report)))
        .containsPattern("matriarch_restore_test_last_success_timestamp_seconds.*} 0\n");
  }

  private static String metrics(Views views) {
    return Metrics.page(Views.IDENTITY, views.picture());
  }
}
