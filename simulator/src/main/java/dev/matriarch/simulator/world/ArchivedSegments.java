package dev.matriarch.simulator.world;

import dev.matriarch.protocol.backup.Inheritance;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Which WAL segments have reached the archive. A standby takes all WAL that it receives for
 * archived, so there is a hole unless a new primary has kept and takes over the backlog of its
 * predecessor.
 */
final class ArchivedSegments {

  private final long segmentBytes;
  private final Set<String> stored = new HashSet<>();

  /** The segments that a successor could not have kept. It reports them as a gap. */
  private final Set<String> explained = new HashSet<>();

  /** The number of the segment that the primary of a timeline archives next. */
  private final Map<Wal.Branch, Long> next = new HashMap<>();

  ArchivedSegments(long segmentBytes) {
    this.segmentBytes = segmentBytes;
  }

  /** The primary archives all its complete segments. */
  void archive(Wal wal) {
    var end = wal.end() / segmentBytes;
    LongStream.range(next(wal), end).forEach(it -> stored.add(name(wal, it)));
    next.put(wal.branches().getLast(), end);
  }

  ArchiveBacklog backlog(Wal wal) {
    return new ArchiveBacklog(name(wal, next(wal)), List.of());
  }

  /** The backlog of a primary that has archived all of {@code wal}. */
  ArchiveBacklog end(Wal wal) {
    return new ArchiveBacklog(name(wal, wal.end() / segmentBytes), List.of());
  }

  /** A standby with {@code before} has been promoted, and now has {@code wal}. */
  void promoted(Wal before, Wal wal, Optional<ArchiveBacklog> backlog, RetainedWal retained) {
    var complete = before.end() / segmentBytes;
    var segments = LongStream.rangeClosed(0, complete).mapToObj(it -> name(before, it)).toList();
    var inheritance = new Inheritance(backlog, before.timeline(), before.history(), segmentBytes);
    var due = Set.copyOf(inheritance.takeOver(segments, Set.copyOf(segments)).unmark());
    var archived = segments.stream().takeWhile(it -> !due.contains(it));
    var first = Math.min(complete, archived.count());
    var firstKept = Math.min(complete, Math.max(first, retained.oldest()));
    next.put(wal.branches().getLast(), firstKept);
    for (var number = 0; number < firstKept; number++) {
      var segment = segments.get(number);
      if (number >= first && number < retained.excusedBefore()) {
        explained.add(segment);
      }
      Violation.require(
          stored.contains(segment) || explained.contains(segment),
          () -> "no primary will archive the segment " + segment);
    }
  }

  private long next(Wal wal) {
    return next.getOrDefault(wal.branches().getLast(), 0L);
  }

  private String name(Wal wal, long number) {
    return new Lineage(wal.systemIdentifier(), 0, wal.timeline(), wal.history(), segmentBytes)
        .segment(number);
  }
}
