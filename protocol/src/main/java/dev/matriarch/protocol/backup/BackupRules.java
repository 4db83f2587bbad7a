package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Decides whether a stanza could restore the primary's present state. */
public final class BackupRules {
  /** The leader sends these with each status, also to etcd. */
  private static final int RECENT_MAX = 5;

  private BackupRules() {}

  /**
   * The newest backup of this data that has no errors and lies on the primary's timeline history. A
   * backup that ended after its timeline was abandoned contains changes that the primary never had.
   */
  public static Optional<Stanza.Backup> lastGood(Stanza stanza, Lineage primary) {
    return good(stanza, primary).reversed().stream().findFirst();
  }

  /** The last few good backups, newest first. */
  public static List<BackupReport.Backup> recent(Stanza stanza, Lineage primary) {
    return good(stanza, primary).reversed().stream()
        .limit(RECENT_MAX)
        .map(Stanza.Backup::summary)
        .toList();
  }

  /** Oldest first, by WAL position, because the clocks of the members can differ. */
  static List<Stanza.Backup> good(Stanza stanza, Lineage primary) {
    return stanza.backups().stream()
        .filter(it -> isGood(it, primary))
        .sorted(
            Comparator.comparing(Stanza.Backup::lastSegment)
                .thenComparingLong(it -> it.summary().finishedAt()))
        .toList();
  }

  /** The newest backup on the primary's history if it is damaged: then nothing expires. */
  public static Optional<Stanza.Backup> newestIfDamaged(Stanza stanza, Lineage primary) {
    return lastGood(stanza.allowingDamage(), primary)
        .flatMap(newest ->
            stanza.backups().stream()
                .filter(it -> it.hasErrors() && it.summary().equals(newest.summary()))
                .findFirst());
  }

  static boolean isGood(Stanza.Backup backup, Lineage primary) {
    return primary.matches(backup.database())
        && !backup.hasErrors()
        && primary.contains(backup.lastSegment());
  }

  /**
   * Whether the requested backup would depend on one of an abandoned timeline. pgBackRest builds on
   * the newest full backup, and for an incremental one also on the newest of any type.
   *
   * <p>Without a good full backup, a new one would make the older ones expire, which a second
   * restore may need. The dependent backup is sound: after a change of the timeline, pgBackRest
   * compares the checksums of all files.
   */
  public static boolean needsFull(Stanza stanza, Lineage primary, BackupRequest request) {
    var newestFirst =
        stanza.backups().reversed().stream()
            .filter(it -> it.database().repository() == request.repository().orElse(1))
            .toList();
    var full = newestFirst.stream().filter(it -> it.summary().type().equals("full")).toList();
    var type = request.type().orElse("incr");
    return !type.equals("full")
        && full.stream().anyMatch(it -> isGood(it, primary))
        && Stream.of(full.getFirst(), (type.equals("diff") ? full : newestFirst).getFirst())
            .anyMatch(it -> !primary.contains(it.lastSegment()));
  }

  /** The repositories of this data other than the one that has {@code newest}. */
  public static List<BackupReport.Other> others(
      Stanza stanza,
      Lineage primary,
      Stanza.Backup newest,
      Function<Stanza.Backup, Optional<String>> hole) {
    return stanza.databases().stream()
        .filter(it -> primary.matches(it) && !it.equals(newest.database()))
        .map(database -> {
          var own = stanza.backups().stream().filter(it -> it.database().equals(database)).toList();
          var last =
              lastGood(new Stanza(stanza.name(), List.of(database), own, List.of()), primary);
          return new BackupReport.Other(
              database.repository(), last.map(Stanza.Backup::summary), last.flatMap(hole));
        })
        .toList();
  }

  /**
   * A file that a recovery from {@code backup} needs, and that is neither in the archive nor
   * waiting to be archived.
   *
   * @param backlog of the primary, from before the archive is listed
   */
  public static Optional<String> hole(
      Stanza.Backup backup, Lineage primary, ArchiveBacklog backlog, WalArchive archive) {
    var alone = new Stanza("", List.of(backup.database()), List.of(backup), List.of());
    return new ArchiveCoverage(
            alone, archive, primary, primary.timeline(), Optional.of(backlog.firstSegment()))
        .lostSegment(backup)
        .or(() -> missingHistory(backup, primary, backlog, archive));
  }

  /** Skipped numbers count too: the search for the latest timeline stops at a missing file. */
  private static Optional<String> missingHistory(
      Stanza.Backup backup, Lineage primary, ArchiveBacklog backlog, WalArchive archive) {
    return IntStream.rangeClosed(WalName.timeline(backup.lastSegment()) + 1, primary.timeline())
        .mapToObj(WalName::history)
        .filter(it -> !backlog.historyFiles().contains(it) && archive.archivedAt(it).isEmpty())
        .findFirst();
  }

  /** Why no backup can be taken, other than a {@link StanzaMismatch}. */
  public static Optional<String> unavailable(Stanza stanza) {
    return stanza.databases().isEmpty()
        ? error(stanza)
            .or(() ->
                Optional.of(
                    "stanza %1$s does not exist. Check the repository, or run on the leader: pgbackrest --stanza=%1$s stanza-create"
                        .formatted(stanza.name())))
        : Optional.empty();
  }

  /** Anything about the stanza that needs an operator's attention. */
  public static Optional<String> problem(Stanza stanza, Optional<StanzaMismatch> mismatch) {
    return unavailable(stanza)
        .or(() -> mismatch.map(StanzaMismatch::advice))
        .or(() -> error(stanza));
  }

  /**
   * Why a member that reads this stanza would not archive where the leader does.
   *
   * @param last the leader's last good backup; a later one may have expired it since
   */
  public static Optional<String> notShared(
      Stanza stanza, String systemIdentifier, Optional<BackupReport.Backup> last) {
    if (!stanza.errors().isEmpty()) {
      return error(stanza);
    }
    if (stanza.databases().isEmpty()) {
      return Optional.of("its pgBackRest repository has no stanza " + stanza.name());
    }
    if (stanza.databases().stream()
        .anyMatch(it -> !it.systemIdentifier().equals(systemIdentifier))) {
      return Optional.of(
          "stanza %s in its pgBackRest repository has another system identifier"
              .formatted(stanza.name()));
    }
    return last.filter(known ->
            stanza.backups().stream()
                .noneMatch(it -> it.summary().finishedAt() >= known.finishedAt()))
        .map(it -> "its pgBackRest repository lacks the leader's backup " + it.label());
  }

  private static Optional<String> error(Stanza stanza) {
    return stanza.errors().stream().findFirst();
  }
}
