package dev.matriarch.http.status;

import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.status.BackupReport;
import dev.matriarch.protocol.status.RestoreTestReport;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** A member's {@code backup} field in {@code /cluster} and {@code /patroni}. */
final class BackupJson {
  private BackupJson() {}

  static Map<String, Object> of(BackupReport report, Instant now) {
    var json = new LinkedHashMap<String, Object>();
    BackupText.summary(report, now).ifPresent(it -> json.put("text", it));
    report.recovered().ifPresent(it -> json.put("recovered", it));
    report
        .repository()
        .ifPresent(repository -> {
          repository.last().ifPresent(it -> json.put("last", backup(it)));
          repository.hole().ifPresent(it -> json.put("hole", it));
          repository.error().ifPresent(it -> json.put("error", it));
        });
    report.archiver().ifPresent(it -> json.put("archive_failing_since", time(it.since())));
    report.job().ifPresent(it -> json.put("job", job(it)));
    report
        .tests()
        .flatMap(RestoreTestReport::last)
        .ifPresent(it -> json.put("last_test", test(it)));
    report
        .tests()
        .flatMap(RestoreTestReport::job)
        .ifPresent(it -> json.put("test_job", testJob(it)));
    return json;
  }

  private static Map<String, Object> test(RestoreTestReport.Result result) {
    var json = new LinkedHashMap<String, Object>();
    json.put("member", result.member());
    json.put("finished_at", time(result.finishedAt()));
    result.error().ifPresent(it -> json.put("error", it));
    return json;
  }

  private static Map<String, Object> testJob(RestoreTestReport.Job job) {
    var json = new LinkedHashMap<String, Object>();
    json.put("id", job.id());
    json.put("state", job.state().name().toLowerCase(Locale.ROOT));
    json.put("text", job.text());
    return json;
  }

  private static Map<String, Object> backup(BackupReport.Backup backup) {
    var json = new LinkedHashMap<String, Object>();
    json.put("label", backup.label());
    json.put("type", backup.type());
    json.put("finished_at", time(backup.finishedAt()));
    return json;
  }

  private static Map<String, Object> job(BackupReport.Job job) {
    var json = new LinkedHashMap<String, Object>();
    json.put("id", job.id());
    json.put("state", job.result().map(it -> it.succeeded() ? "done" : "failed").orElse("running"));
    json.put("percent", job.percent());
    job.result().ifPresent(it -> json.put(it.succeeded() ? "label" : "error", it.text()));
    return json;
  }

  private static String time(long epochSeconds) {
    return Instant.ofEpochSecond(epochSeconds).toString();
  }
}
