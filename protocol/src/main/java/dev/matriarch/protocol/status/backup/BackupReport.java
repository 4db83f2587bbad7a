package dev.matriarch.protocol.status.backup;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * What a member knows about backups. Times are epoch seconds.
 *
 * @param repository absent: not the leader, or it has not read the repository yet
 * @param archiver absent: not the leader, or archiving works
 * @param job the running or the last backup of this agent, also after it has lost the lease
 * @param recovered what this cluster has recently recovered from a repository
 */
public record BackupReport(
    Optional<Repository> repository,
    Optional<ArchiverFailure> archiver,
    Optional<Job> job,
    Optional<RestoreTestReport> tests,
    Optional<String> recovered) {

  /** Without restore tests. */
  public BackupReport(
      Optional<Repository> repository, Optional<ArchiverFailure> archiver, Optional<Job> job) {
    this(repository, archiver, job, Optional.empty(), Optional.empty());
  }

  /** Empty if there is nothing to report. */
  public static Optional<BackupReport> of(
      Optional<BackupReport> backups, RestoreTestReport tests, Optional<String> recovered) {
    return Optional.of(
            new BackupReport(
                backups.flatMap(BackupReport::repository),
                backups.flatMap(BackupReport::archiver),
                backups.flatMap(BackupReport::job),
                Optional.of(tests),
                recovered))
        .filter(_ ->
            backups.isPresent() || recovered.isPresent() || !tests.equals(RestoreTestReport.NONE));
  }

  /**
   * The result of reading the repository.
   *
   * @param last the last good backup
   * @param hole a file that a recovery from that backup needs, and that the archive lacks
   * @param error why the stanza cannot be read or used; the other values may then be outdated
   * @param others the repositories that do not have {@code last}
   * @param damage the newest backup, if it has invalid page checksums
   * @param recent the last few good backups, newest first
   */
  public record Repository(
      Optional<Backup> last,
      Optional<String> hole,
      Optional<String> error,
      Optional<List<Other>> others,
      Optional<Damage> damage,
      Optional<List<Backup>> recent) {

    /** Without damage, and without the list of backups. */
    public Repository(
        Optional<Backup> last,
        Optional<String> hole,
        Optional<String> error,
        Optional<List<Other>> others) {
      this(last, hole, error, others, Optional.empty(), Optional.empty());
    }
  }

  /**
   * A backup with invalid page checksums.
   *
   * @param files the first few of the damaged files, and how many more there are
   */
  public record Damage(String label, String files) {
    private static final int FILES_SHOWN = 5;

    public static Damage of(String label, Collection<String> files) {
      var shown = String.join(", ", files.stream().limit(FILES_SHOWN).toList());
      var more = files.size() - FILES_SHOWN;
      return new Damage(label, more > 0 ? "%s and %d more files".formatted(shown, more) : shown);
    }

    public String text() {
      return "backup %s has pages with invalid checksums in %s".formatted(label, files);
    }
  }

  /** The last good backup of a further repository, and a file that its archive lacks. */
  public record Other(int number, Optional<Backup> last, Optional<String> hole) {}

  /** A completed backup, with pgBackRest's label and type. */
  public record Backup(String label, String type, long startedAt, long finishedAt) {}

  /** The archiver has not got past {@code file} since that time. */
  public record ArchiverFailure(String file, long since) {}

  /**
   * A backup that the agent runs.
   *
   * @param id its start in epoch milliseconds
   * @param percent of the data that is copied
   * @param result absent while it runs
   * @param remainingSeconds until the data is copied, if that can be estimated
   */
  public record Job(
      long id, int percent, Optional<Result> result, Optional<Long> remainingSeconds) {
    /** Without an estimate. */
    public Job(long id, int percent, Optional<Result> result) {
      this(id, percent, result, Optional.empty());
    }
  }

  /** How a job ended: with the label of its backup, or with the error. */
  public record Result(boolean succeeded, String text) {}
}
