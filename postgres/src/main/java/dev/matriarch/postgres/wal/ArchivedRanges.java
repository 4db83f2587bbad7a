package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The segments that this member has archived as a former primary, or in place of one. The member
 * that has recorded them as a gap, or has set them aside, may be down until much later.
 */
public record ArchivedRanges(Path controlDir, WalOrigin origin) {
  private static final Object LOCK = new Object();
  private static final int RANGES_MAX = 50;

  /** Oldest first; each range is on one timeline. */
  public List<SegmentRange> read() throws IOException {
    if (Files.notExists(file())) {
      return List.of();
    }
    return Files.readAllLines(file()).stream()
        .map(it -> it.split(" ", -1))
        .filter(it -> it.length == 3 && it[0].equals(origin.text()))
        .filter(it -> WalName.isSegment(it[1]) && WalName.isSegment(it[2]))
        .map(it -> new SegmentRange(it[1], it[2]))
        .toList();
  }

  public void add(SegmentRange range, long segmentBytes) throws IOException {
    synchronized (LOCK) {
      var all = new ArrayList<>(read());
      if (all.stream().anyMatch(it -> it.contains(range.first()) && it.contains(range.last()))) {
        return;
      }
      all.add(range);
      all.sort(Comparator.comparing(SegmentRange::first));
      var merged = new ArrayList<SegmentRange>();
      for (var next : all) {
        if (merged.isEmpty() || !continues(merged.getLast(), next, segmentBytes)) {
          merged.add(next);
        } else if (!merged.getLast().contains(next.last())) {
          merged.add(new SegmentRange(merged.removeLast().first(), next.last()));
        }
      }
      DurableFiles.replace(
          file(),
          merged.stream()
              .skip(Math.max(0, merged.size() - RANGES_MAX))
              .map(it -> "%s %s %s\n".formatted(origin.text(), it.first(), it.last()))
              .collect(Collectors.joining()));
    }
  }

  private static boolean continues(SegmentRange before, SegmentRange next, long segmentBytes) {
    return WalName.timeline(before.last()) == WalName.timeline(next.first())
        && WalName.start(next.first(), segmentBytes)
            <= WalName.start(before.last(), segmentBytes) + segmentBytes;
  }

  private Path file() {
    return controlDir.resolve("archived-wal");
  }
}
