package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.SegmentRange;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Decides which WAL files a former primary sets aside, and when it archives or removes them.
 *
 * <p>Its successor usually has the same files, but no member knows which of them the archive has.
 * So each file is offered once the leader's archiver has passed it. The two never archive a file at
 * the same time, and the leader never meets a duplicate.
 */
public final class UnarchivedWalRules {
  private UnarchivedWalRules() {}

  /**
   * The segments and history files in {@code pg_wal}.
   *
   * @param queued those that wait for the archiver
   * @param done those that count as archived
   * @param primaryAt the segment of the last checkpoint, if the data was last run as a primary
   */
  public record WalFiles(
      SortedSet<String> names, Set<String> queued, Set<String> done, Optional<String> primaryAt) {}

  /**
   * What the other members report, and the local member too.
   *
   * @param backlog of the leader; empty if it reports none, and so takes nothing over
   * @param claimed what members that go first are going to archive
   * @param kept what members have set aside
   * @param archived what members have archived of the gaps, and of what is set aside
   */
  public record Peers(
      Optional<ArchiveBacklog> backlog,
      List<SegmentRange> gaps,
      List<SegmentRange> claimed,
      List<SegmentRange> kept,
      List<SegmentRange> archived) {

    public static Peers of(
        NodeId self, Optional<ArchiveBacklog> backlog, Collection<MemberStatus> members) {
      var gaps = new ArrayList<SegmentRange>();
      var claimed = new ArrayList<SegmentRange>();
      var kept = new ArrayList<SegmentRange>();
      var archived = new ArrayList<SegmentRange>();
      for (var member : members) {
        var repair = member.archiveRepair().orElse(ArchiveRepair.NONE);
        gaps.addAll(repair.gaps());
        if (repair.gaps().isEmpty() && reportsGap(member)) {
          gaps.add(SegmentRange.ALL); // as after a demotion whose last segment was not archived
        }
        if (member.node().compareTo(self) < 0) {
          repair.pending().ifPresent(claimed::add);
        }
        repair.kept().ifPresent(kept::add);
        archived.addAll(repair.archived());
      }
      return new Peers(
          backlog,
          List.copyOf(gaps),
          List.copyOf(claimed),
          List.copyOf(kept),
          List.copyOf(archived));
    }

    public Peers withGaps(List<SegmentRange> more) {
      return new Peers(
          backlog, Stream.concat(gaps.stream(), more.stream()).toList(), claimed, kept, archived);
    }

    /** The segments about which a member needs to know whether another has archived them. */
    public List<SegmentRange> doubtful() {
      return Stream.concat(gaps.stream(), kept.stream()).toList();
    }

    private static boolean reportsGap(MemberStatus member) {
      return member.conditions().orElse(List.of()).stream()
          .anyMatch(it -> it.has(ConditionCode.ARCHIVE_GAP));
    }

    /** Whether the leader's archiver has not got to the file yet. */
    public boolean isQueued(String name) {
      return backlog
          .filter(it ->
              WalName.isSegment(name)
                  ? it.firstSegment().compareTo(name) <= 0
                  : it.historyFiles().contains(name))
          .isPresent();
    }

    /** Whether the leader has passed the file, and no member reports that it lacked it. */
    public boolean isProbablyArchived(String name) {
      return backlog.isPresent() && !isQueued(name) && !SegmentRange.anyContains(gaps, name);
    }
  }

  /** What to do with a file that is set aside. */
  public enum Verdict {
    ARCHIVE,
    /** Another member's archiver goes first. */
    WAIT,
    /** No recovery to the cluster's timeline reads it. */
    ABANDONED
  }

  /**
   * A file of the data that is set aside.
   *
   * @param bytes its size
   * @param isShared whether it has another name, so that removing it frees no space
   * @param isPlaceholder whether it is the history file of a timeline ID that was skipped
   */
  public record KeptFile(String name, long bytes, boolean isShared, boolean isPlaceholder) {}

  /**
   * The newest timeline on which this data was the cluster's primary, or 0. Later WAL is that of a
   * manual promotion, or has come with its status from the source of a rewind.
   *
   * @param timeline the newest one in the control file
   * @param wasPrimary whether the data was last run as a primary
   * @param promotedTo see {@link TimelineOwnership#isAssigned}
   */
  public static int lastLed(
      NodeId self,
      String identifier,
      long generation,
      int timeline,
      boolean wasPrimary,
      Optional<Integer> promotedTo,
      Optional<ClusterRecord> known) {
    if (known.filter(it -> !isOfCluster(it, identifier, generation)).isPresent()) {
      return 0;
    }
    if (!wasPrimary && known.filter(ClusterRecord::followsSource).isPresent()) {
      return promotedTo.orElse(0); // a standby leader has led timelines that the source has written
    }
    var led = timeline;
    while (led > 0 && !TimelineOwnership.isAssigned(self, identifier, led, promotedTo, known)) {
      led--;
    }
    return led;
  }

  /** False for the data of another cluster, and for data that a restore or upgrade has replaced. */
  public static boolean isOfCluster(ClusterRecord record, String identifier, long generation) {
    return record.systemIdentifier().orElse(identifier).equals(identifier)
        && !record.supersedes(identifier, generation);
  }

  /**
   * The files to set aside, oldest first. A file without a status is unarchived too, unless it is a
   * segment that has not been completed.
   */
  public static List<String> toSetAside(WalFiles files, int lastLed) {
    var complete =
        Stream.concat(files.queued().stream(), files.primaryAt().stream())
            .filter(it -> WalName.isSegment(it) && WalName.timeline(it) <= lastLed)
            .mapToLong(UnarchivedWalRules::order)
            .max()
            .orElse(0);
    return files.names().stream()
        .filter(it -> WalName.timeline(it) <= lastLed && !files.done().contains(it))
        .filter(it ->
            files.queued().contains(it)
                || (WalName.isSegment(it) ? order(it) < complete : files.primaryAt().isPresent()))
        .toList();
  }

  private static long order(String segment) {
    return Long.parseUnsignedLong(segment, 8, 24, 16);
  }

  /**
   * The segments that a primary has archived itself: all of its timeline before the first that it
   * sets aside. Its successor may report some of them as missing, by an older status.
   *
   * @param gaps those that it has recorded; its archiver has skipped such segments
   */
  public static List<SegmentRange> archivedAsPrimary(
      WalFiles files, int lastLed, List<SegmentRange> gaps, long segmentBytes) {
    var end =
        Stream.concat(toSetAside(files, lastLed).stream(), files.primaryAt().stream())
            .filter(it -> WalName.isSegment(it) && WalName.timeline(it) == lastLed)
            .findFirst();
    if (files.primaryAt().isEmpty() || end.isEmpty()) {
      return List.of();
    }
    var ranges = new ArrayList<SegmentRange>();
    var from = WalName.segment(lastLed, 0, segmentBytes);
    var limits =
        Stream.concat(gaps.stream(), Stream.of(SegmentRange.from(end.get())))
            .sorted(Comparator.comparing(SegmentRange::first))
            .toList();
    for (var limit : limits) {
      if (limit.first().compareTo(from) > 0) {
        ranges.add(new SegmentRange(from, moved(limit.first(), -segmentBytes, segmentBytes)));
      }
      if (limit.last().compareTo(end.get()) >= 0) {
        break;
      }
      if (limit.last().compareTo(from) >= 0) {
        from = moved(limit.last(), segmentBytes, segmentBytes);
      }
    }
    return List.copyOf(ranges);
  }

  /**
   * What is archived of the segments that a primary's archiver has passed.
   *
   * @param segments oldest first
   * @param gaps see {@link #archivedAsPrimary}
   */
  public static List<SegmentRange> passed(
      List<String> segments, List<SegmentRange> gaps, long segmentBytes) {
    var ranges = new ArrayList<SegmentRange>();
    for (var it : segments) {
      if (!SegmentRange.anyContains(gaps, it)) {
        var continues =
            !ranges.isEmpty()
                && moved(ranges.getLast().last(), segmentBytes, segmentBytes).equals(it);
        ranges.add(new SegmentRange(continues ? ranges.removeLast().first() : it, it));
      }
    }
    return List.copyOf(ranges);
  }

  private static String moved(String segment, long bytes, long segmentBytes) {
    return WalName.segment(
        WalName.timeline(segment), WalName.start(segment, segmentBytes) + bytes, segmentBytes);
  }

  /**
   * Judges a file.
   *
   * @param cluster the leader's history, which the local server has entered
   * @param foreign the timelines that another server has put into the archive
   */
  public static Verdict judge(KeptFile file, Lineage cluster, Set<Integer> foreign, Peers peers) {
    var name = file.name();
    var timeline = WalName.timeline(name);
    if (timeline > cluster.timeline()) {
      return Verdict.WAIT;
    }
    var isOnHistory =
        WalName.isSegment(name)
            ? cluster.contains(name)
            : timeline == cluster.timeline()
                || cluster.history().forkOf(timeline).isPresent()
                // A recovery looks for the latest timeline number by number.
                || (file.isPlaceholder() && !foreign.contains(timeline));
    if (!isOnHistory) {
      return Verdict.ABANDONED;
    }
    return peers.isQueued(name) || SegmentRange.anyContains(peers.claimed(), name)
        ? Verdict.WAIT
        : Verdict.ARCHIVE;
  }

  /**
   * Whether a file that {@code archive_command} has refused is a duplicate. A command that never
   * overwrites fails on one as it does on a broken archive.
   *
   * @param copy what the archive has under its name, if it can be read
   * @param isOvertaken whether this member has archived another file between two refusals of this
   *     one. The leader's progress says nothing about this host's access to the archive
   */
  public static boolean isDuplicate(
      String name, RefusalRules.Copy copy, Peers peers, boolean isOvertaken) {
    return switch (copy) {
      case IDENTICAL -> true;
      case ABSENT -> false;
      // The file may be needed to replace an incomplete copy, until the gap is settled.
      case DIFFERENT -> peers.isProbablyArchived(name);
      // Every leader has all history files, but it may have lacked a segment unawares.
      case UNKNOWN ->
          SegmentRange.anyContains(peers.archived(), name)
              || (peers.isProbablyArchived(name) && (isOvertaken || !WalName.isSegment(name)));
    };
  }

  /**
   * The files to give up, so that they take no more space than is free. A standby's retention has
   * the same limit and gives up the oldest WAL, so the newest goes first here.
   *
   * @param files on one file system, oldest first
   */
  public static List<KeptFile> toGiveUp(List<KeptFile> files, long freeBytes) {
    var own = files.stream().filter(it -> !it.isShared() && WalName.isSegment(it.name())).toList();
    var excess = own.stream().mapToLong(KeptFile::bytes).sum() - freeBytes;
    var victims = new ArrayList<KeptFile>();
    for (var file : own.reversed()) {
      if (excess <= 0) {
        break;
      }
      victims.add(file);
      excess -= 2 * file.bytes(); // it takes less, and more is free
    }
    return List.copyOf(victims.reversed());
  }

  /** Whether giving up this segment may leave a gap in the archive. */
  public static boolean isLoss(String segment, Peers peers) {
    return !peers.isQueued(segment) && !peers.isProbablyArchived(segment);
  }

  /**
   * The part of a backlog that a successor lacks.
   *
   * @param files of the successor, whose segments are all after {@code first}
   */
  public static SegmentRange missing(String first, List<String> files, Lineage successor) {
    var oldest = files.stream().filter(WalName::isSegment).mapToLong(successor::number).min();
    var last = oldest.isPresent() ? successor.segment(oldest.getAsLong() - 1) : "";
    return last.compareTo(first) < 0 ? SegmentRange.from(first) : new SegmentRange(first, last);
  }

  /** Whether every segment of the gap that a recovery reads has been archived since. */
  public static boolean isFilled(SegmentRange gap, Lineage cluster, List<SegmentRange> archived) {
    return gap.hasEnd()
        && LongStream.rangeClosed(cluster.number(gap.first()), cluster.number(gap.last()))
            .allMatch(it -> SegmentRange.anyContains(archived, cluster.segment(it)));
  }
}
