package dev.matriarch.protocol.backup;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides what may expire after a backup. pgBackRest's retention also counts backups with invalid
 * page checksums and those of an abandoned timeline, so it would delete good ones for them.
 *
 * <p>The labels of a repository sort by age, and begin with that of their full backup.
 *
 * @param taken the backup that has just ended
 */
public record ExpiryRules(Stanza stanza, Lineage primary, Stanza.Backup taken) {

  /**
   * The damaged full backups to expire first, so that they do not fill the repository. A later full
   * backup replaces each, and an earlier one covers its period.
   */
  public List<Stanza.Backup> superseded() {
    return isAllDamaged()
        ? List.of()
        : backups().stream().filter(it -> isFull(label(it)) && isSuperseded(label(it))).toList();
  }

  private boolean isSuperseded(String full) {
    var backups = backups();
    return backups.stream()
            .filter(it -> label(it).startsWith(full))
            .allMatch(Stanza.Backup::hasErrors)
        && backups.stream()
            .filter(it -> label(it).compareTo(full) < 0 && primary.contains(it.lastSegment()))
            .anyMatch(it -> !it.hasErrors() || backups.stream().noneMatch(this::isGood))
        && backups.stream().anyMatch(it -> isFull(label(it)) && label(it).compareTo(full) > 0);
  }

  /** Whether the retention may be applied: it keeps a good backup, or none exists. */
  public boolean appliesRetention() {
    return isGood(taken) || isAllDamaged();
  }

  /** Whether pgBackRest would count a backup that does not count, so {@link #keep} is needed. */
  public boolean correctsRetention() {
    return !fullBackups().stream().allMatch(this::counts);
  }

  /**
   * The number of full backups to keep, so that as many good ones remain as pgBackRest would keep
   * in all. Empty if its retention does that already.
   *
   * @param expiring the labels that its retention would expire
   */
  public Optional<Integer> keep(Set<String> expiring) {
    var newestFirst = fullBackups().reversed();
    var retention = newestFirst.stream().takeWhile(it -> !expiring.contains(it)).count();
    return newestFirst.stream()
        .filter(this::counts)
        .limit(retention)
        .reduce((_, older) -> older)
        .map(oldest -> newestFirst.indexOf(oldest) + 1)
        .filter(it -> it > retention);
  }

  /** Backups from before a major upgrade were good for their data, and expire in their turn. */
  private boolean counts(String full) {
    var backups = backups();
    return backups.stream().anyMatch(it -> label(it).equals(full) && isGood(it))
        || backups.stream().allMatch(it -> label(it).compareTo(full) > 0);
  }

  /** Oldest first, also those of former data and of a stopped server. */
  private List<String> fullBackups() {
    var elsewhere =
        stanza.backups().stream().filter(it -> !isHere(it)).map(it -> label(it)).toList();
    var here = backups().stream().map(it -> label(it)).toList();
    return stanza.labels().stream()
        .filter(it -> isFull(it) && (here.contains(it) || !elsewhere.contains(it)))
        .distinct()
        .sorted()
        .toList();
  }

  private List<Stanza.Backup> backups() {
    return stanza.backups().stream().filter(this::isHere).toList();
  }

  private boolean isHere(Stanza.Backup backup) {
    return backup.database().equals(taken.database());
  }

  private boolean isAllDamaged() {
    return stanza.labels().size() == stanza.backups().size()
        && stanza.backups().stream().allMatch(Stanza.Backup::hasErrors);
  }

  private boolean isGood(Stanza.Backup backup) {
    return BackupRules.isGood(backup, primary);
  }

  public static boolean isFull(String label) {
    return label.endsWith("F");
  }

  private static String label(Stanza.Backup backup) {
    return backup.summary().label();
  }
}
