package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.backup.ArchiveCoverage;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.backup.WalArchive;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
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
    // Members that are unreachable now may be back by the confirmation.
    return view.record()
        .flatMap(it -> Request.RESTORE.refusal(it.mode(), it.backend()))
        .or(() -> unconfigured(view))
        .or(() -> AcceptDataPolicy.ofHolder(view).stream().findFirst());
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

  /**
   * The history of the newest of these timelines that the archive has. A skipped number has an
   * empty history file.
   *
   * @param view from before the archive is listed
   */
  public static Optional<ArchiveCoverage> coverage(
      Stanza stanza, WalArchive archive, Timelines timelines, NodeView view) {
    var primary =
        timelines.isCurrent() ? RestoreTestRules.firstUnarchived(view) : Optional.<String>empty();
    for (var timeline = timelines.last(); timeline >= timelines.first(); timeline--) {
      var data = archive.lineage(timeline);
      if (!data.history().ancestors().isEmpty() || timeline == 1) {
        var written = writtenEnd(view, data, timelines.last());
        return Optional.of(
            new ArchiveCoverage(stanza, archive, data, timelines.last(), primary, written));
      }
    }
    return Optional.empty();
  }

  /** As {@link ArchiveCoverage#writtenEnd}. WAL of an earlier timeline may be abandoned. */
  static long writtenEnd(NodeView view, Lineage data, int lastTimeline) {
    var positions = new ArrayList<>(view.lastLeaderPosition().stream().toList());
    view.record()
        .map(ClusterRecord::history)
        .orElse(List.of())
        .forEach(it -> positions.add(new Position(it.timeline(), it.fork())));
    var hasPrimary = false;
    for (var member : view.members().values()) {
      if (member.systemIdentifier().equals(Optional.of(data.systemIdentifier()))
          && member.timeline().isPresent()
          && member.newest().isPresent()) {
        positions.add(new Position(member.timeline().get(), member.newest().get()));
        hasPrimary |=
            member.location().isPresent() && view.statusIfReachable(member.node()).isPresent();
      }
    }
    var end =
        positions.stream()
            .filter(it -> it.timeline() >= data.timeline() && it.timeline() <= lastTimeline)
            .mapToLong(it -> it.lsn().bytes())
            .max()
            .orElse(0);
    return hasPrimary ? end / data.segmentBytes() : Math.ceilDiv(end, data.segmentBytes());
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
