package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.time.Instant;
import java.util.List;

/**
 * What {@code pgbackrest info} reports about a stanza.
 *
 * @param databases for each repository that has the stanza, the data that it currently accepts
 * @param backups of those databases, not of the ones before a {@code stanza-upgrade}
 * @param errors of the repositories that could not be read
 * @param labels of all backups, whatever data they are of, oldest first
 */
public record Stanza(
    String name,
    List<Database> databases,
    List<Backup> backups,
    List<String> errors,
    List<String> labels) {

  public Stanza {
    databases = List.copyOf(databases);
    backups = List.copyOf(backups);
    errors = List.copyOf(errors);
    labels = List.copyOf(labels);
  }

  /** Without further backups. */
  public Stanza(String name, List<Database> databases, List<Backup> backups, List<String> errors) {
    this(
        name,
        databases,
        backups,
        errors,
        backups.stream().map(it -> it.summary().label()).toList());
  }

  /** For an operator who accepts damaged pages: no backup has errors. */
  public Stanza allowingDamage() {
    var all =
        backups.stream()
            .map(it ->
                new Backup(
                    it.summary, it.database, it.firstSegment, it.lastSegment, false, it.bytes))
            .toList();
    return new Stanza(name, databases, all, errors, labels);
  }

  /**
   * The data that one repository is set up for.
   *
   * @param repository its number, as in {@code --repo}
   * @param archiveId the directory of its WAL archive, such as {@code 17-2}
   */
  public record Database(int repository, String archiveId, String systemIdentifier, String major) {}

  /**
   * A completed backup.
   *
   * @param firstSegment name of the first WAL segment that makes it consistent
   * @param lastSegment name of the last one
   * @param hasErrors pgBackRest found invalid page checksums
   * @param bytes the size of the restored data
   */
  public record Backup(
      BackupReport.Backup summary,
      Database database,
      String firstSegment,
      String lastSegment,
      boolean hasErrors,
      long bytes) {
    /** pgBackRest rounds the time of the end down. */
    public boolean isCompleteAt(RestoreTarget target) {
      return target.isAfter(Instant.ofEpochSecond(summary.finishedAt() + 1));
    }
  }
}
