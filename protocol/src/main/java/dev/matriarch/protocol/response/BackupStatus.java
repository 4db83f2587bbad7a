package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Optional;

/** A member's {@code backup} field in {@code /cluster} and {@code /patroni}. */
public record BackupStatus(
    Optional<String> text,
    Optional<String> recovered,
    Optional<Backup> last,
    Optional<List<Backup>> recent,
    Optional<String> hole,
    Optional<String> error,
    Optional<String> archiveFailingSince,
    Optional<Job> job,
    Optional<TestResult> lastTest,
    Optional<TestJob> testJob) {
  public record Backup(String label, String type, String finishedAt) {}

  /** A backup has ended once it has a label or an error. */
  public record Job(
      long id,
      String state,
      int percent,
      Optional<String> label,
      Optional<String> error,
      Optional<Long> remainingSeconds) {}

  public record TestResult(String member, String finishedAt, Optional<String> error) {}

  public record TestJob(long id, String state, String text) {}
}
