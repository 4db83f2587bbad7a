package dev.matriarch.protocol.backup;

import java.util.List;

/**
 * Decides what may expire after a backup. pgBackRest counts a backup with invalid page checksums as
 * successful, so its own retention would delete the last good one.
 *
 * @param taken the backup that has just ended
 */
public record ExpiryRules(Stanza stanza, Lineage primary, Stanza.Backup taken) {

  /**
   * The damaged full backups to expire first, so that they neither fill the repository nor count
   * for the retention. Each lies between a good backup and a later full one.
   */
  public List<Stanza.Backup> superseded() {
    var backups =
        stanza.backups().stream().filter(it -> it.database().equals(taken.database())).toList();
    return backups.stream().filter(it -> isFull(it) && isSuperseded(it, backups)).toList();
  }

  /** The labels of a repository sort by age, and begin with that of their full backup. */
  private boolean isSuperseded(Stanza.Backup full, List<Stanza.Backup> backups) {
    var label = label(full);
    return backups.stream()
            .filter(it -> label(it).startsWith(label))
            .allMatch(Stanza.Backup::hasErrors)
        && backups.stream().anyMatch(it -> isGood(it) && label(it).compareTo(label) < 0)
        && backups.stream().anyMatch(it -> isFull(it) && label(it).compareTo(label) > 0);
  }

  /** Whether the configured retention may be applied: it keeps a good backup, or none exists. */
  public boolean appliesRetention() {
    return isGood(taken)
        || (stanza.labels().size() == stanza.backups().size()
            && stanza.backups().stream().allMatch(Stanza.Backup::hasErrors));
  }

  private boolean isGood(Stanza.Backup backup) {
    return BackupRules.isGood(backup, primary);
  }

  private static boolean isFull(Stanza.Backup backup) {
    return backup.summary().type().equals("full");
  }

  private static String label(Stanza.Backup backup) {
    return backup.summary().label();
  }
}
