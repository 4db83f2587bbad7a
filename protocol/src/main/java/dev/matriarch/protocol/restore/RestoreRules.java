package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.backup.ArchiveCoverage;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Chooses what a restore replays. {@link RestoreSteps} decides what it does to the cluster. */
public final class RestoreRules {
  /**
   * The timelines of one generation of the data.
   *
   * @param isCurrent false if other data has replaced it since
   */
  public record Timelines(int first, int last, boolean isCurrent) {}

  /** Each switchover and failover during a restore takes one of the numbers in between. */
  private static final int TIMELINE_GAP = 10;

  private RestoreRules() {}

  /** The timeline that the restored data begins, while the cluster keeps running. */
  public static int newTimeline(ClusterRecord record) {
    return record.timeline() + TIMELINE_GAP;
  }

  /** Why this member cannot restore at all. */
  public static Optional<String> obstacle(NodeView view) {
    if (view.record().filter(it -> !it.isElected()).isPresent()) {
      return Optional.of(
          RecordChange.Replace.NOT_WITH_ETCD
              + ". Run `matriarch leave-etcd` first, or create a new cluster with `matriarch init"
              + " --from-backup`.");
    }
    // Members that are unreachable now may be back by the confirmation.
    return unconfigured(view).or(() -> AcceptDataPolicy.ofHolder(view).stream().findFirst());
  }

  public static Optional<String> unconfigured(NodeView view) {
    if (view.settings().backup().isEmpty()) {
      return Optional.of(
          "backups are not configured. Name pgBackRest's stanza with `matriarch edit-config -s"
              + " backup.stanza=NAME`.");
    }
    return Optional.empty();
  }

  /** What {@link #timelines} chooses, by the epoch second from which it does so. */
  public static SortedMap<Long, Timelines> generations(ClusterRecord record) {
    var generations = new TreeMap<Long, Timelines>();
    var changes =
        record.wholeHistory().stream()
            .flatMap(it -> it.at().flatMap(ScheduledTime::instant).stream())
            .map(it -> it.getEpochSecond() + 1);
    Stream.concat(Stream.of(0L), changes)
        .forEach(second ->
            timelines(
                    record,
                    new RestoreTarget.At(Instant.ofEpochSecond(second).atOffset(ZoneOffset.UTC)))
                .filter(it -> !generations.containsValue(it))
                .ifPresent(it -> generations.put(second, it)));
    return generations;
  }

  /**
   * The generation that served at the target. The latest timeline of the archive would follow an
   * earlier restore instead, and give other data without an error.
   *
   * @return empty if the record's history does not reach back that far
   */
  public static Optional<Timelines> timelines(ClusterRecord record, RestoreTarget target) {
    var first = 1;
    var previous = Optional.<HistoryEntry>empty();
    for (var entry : unbrokenHistory(record)) {
      var began = entry.at().flatMap(ScheduledTime::instant);
      var isLater = began.filter(it -> !target.isAfter(it)).isPresent();
      if (isLater && previous.isEmpty() && record.generation().isPresent()) {
        return Optional.empty();
      }
      if (entry.beginsGeneration()) {
        if (isLater) {
          var oldest = first;
          return previous.map(it -> new Timelines(oldest, it.timeline(), false));
        }
        first = entry.timeline();
      }
      previous = Optional.of(entry);
    }
    return Optional.of(new Timelines(first, record.timeline(), true));
  }

  /** Once the entry that began this generation is dropped, the end of the one before is unknown. */
  private static List<HistoryEntry> unbrokenHistory(ClusterRecord record) {
    var own = record.history();
    return own.isEmpty() || own.getFirst().beginsGeneration() ? record.wholeHistory() : own;
  }

  /** The newest good backup that was complete at the target. */
  public static Optional<Stanza.Backup> backup(Stanza stanza, Lineage data, RestoreTarget target) {
    var complete = stanza.backups().stream().filter(it -> it.isCompleteAt(target)).toList();
    return BackupRules.lastGood(
        new Stanza(stanza.name(), stanza.databases(), complete, stanza.errors()), data);
  }

  /**
   * The unbroken WAL after a backup; empty if even the backup's own WAL is incomplete. PostgreSQL
   * takes a missing segment for the end of the WAL, so only this tells a hole from the end.
   *
   * @param firstUnarchived the leader's, which may be unknown or a few seconds old
   * @param directories of the archive's segments
   * @param archived the WAL file names in one of them
   */
  public static Optional<ArchiveCoverage.Span> span(
      Stanza.Backup backup,
      Lineage data,
      Timelines timelines,
      Optional<String> firstUnarchived,
      Set<String> directories,
      Function<String, Set<String>> archived) {
    // A later timeline of this generation counts too: the archive may only lack its history file.
    var afterLast =
        directories.stream()
            .filter(it -> it.compareTo(directoryOf(backup.firstSegment())) >= 0)
            .sorted(Comparator.reverseOrder())
            .flatMap(it -> archived.apply(it).stream().sorted(Comparator.reverseOrder()))
            .filter(it -> WalName.timeline(it) <= timelines.last())
            .filter(it -> data.contains(it) || WalName.timeline(it) > data.timeline())
            .findFirst()
            .map(it -> data.segment(data.number(it) + 1));
    var end =
        Stream.concat(afterLast.stream(), firstUnarchived.stream())
            .max(Comparator.comparingLong(data::number));
    var alone = new Stanza("", List.of(backup.database()), List.of(backup), List.of());
    return new ArchiveCoverage(alone, data, end, archived).spans().stream().findFirst();
  }

  private static String directoryOf(String segment) {
    return segment.substring(0, BackupRules.DIRECTORY_DIGITS);
  }

  /**
   * The replay of CREATE TABLESPACE writes into the directory that the command named, whoever uses
   * it now. That cannot be a directory of a tablespace that has existed from the backup until now.
   *
   * @param inUse the OIDs of the tablespaces in this member's data directory
   */
  public static Optional<String> tablespaceProblem(
      Set<String> inUse, Set<String> inBackup, Timelines timelines) {
    if (inUse.isEmpty() || (timelines.isCurrent() && inBackup.containsAll(inUse))) {
      return Optional.empty();
    }
    return Optional.of(
        ("%s, so the recovery could overwrite a tablespace of this member. Bootstrap a new cluster"
                + " from the backup, on other hosts.")
            .formatted(
                timelines.isCurrent()
                    ? "a tablespace was created after the backup"
                    : "the data was replaced after that time"));
  }

  /** Whether a restore has replaced this data. Data from before a major upgrade is not. */
  public static boolean isReplaced(ClusterRecord record, String identifier, long generation) {
    return record.systemIdentifier().equals(Optional.of(identifier))
        && !record.isOfGeneration(generation);
  }
}
