package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** An archive of PostgreSQL 15 with the system identifier 7. Times are minutes since the epoch. */
final class ArchiveInMemory implements WalArchive {
  final TreeMap<String, Instant> files = new TreeMap<>();
  final Map<Integer, Instant> starts = new TreeMap<>();
  final TreeMap<Lsn, String> points = new TreeMap<>();
  private final Map<Integer, String> histories = new TreeMap<>();

  private Stanza.Database database = new Stanza.Database(1, "15-1", "7", "15");

  static ArchiveInMemory of(Stream<String> files) {
    var archive = new ArchiveInMemory();
    files.forEach(it -> archive.files.put(it, Instant.EPOCH));
    return archive;
  }

  /** The same files, as the archive of other data. */
  ArchiveInMemory as(Stanza.Database other) {
    database = other;
    return this;
  }

  static String segment(int timeline, int number) {
    return "%08X%08X%08X".formatted(timeline, number >> 8, number & 0xFF);
  }

  static Instant minute(int number) {
    return Instant.ofEpochSecond(number * 60L);
  }

  /** From {@code time} on, a segment is archived each minute. */
  void add(int timeline, String history, int first, int last, int time) {
    histories.put(timeline, history);
    IntStream.rangeClosed(first, last)
        .forEach(it -> files.put(segment(timeline, it), minute(time + it - first)));
  }

  @Override
  public NavigableSet<Integer> timelines() {
    return files.keySet().stream()
        .filter(it -> !it.contains("."))
        .map(WalName::timeline)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Override
  public String lastSegment(int timeline) {
    return files.headMap(segment(timeline + 1, 0)).keySet().stream()
        .filter(it -> !it.contains("."))
        .toList()
        .getLast();
  }

  @Override
  public Optional<Instant> archivedAt(String file) {
    return Optional.ofNullable(files.get(file));
  }

  @Override
  public Lineage lineage(int timeline) {
    return new Lineage(
        database.systemIdentifier(),
        Integer.parseInt(database.major()),
        timeline,
        TimelineHistory.parse(histories.getOrDefault(timeline, "")),
        16 << 20);
  }

  @Override
  public Optional<Instant> recordedStart(int timeline) {
    return Optional.ofNullable(starts.get(timeline));
  }

  @Override
  public Optional<Lsn> restorePoint(String name, Stream<String> segments) {
    var starts = segments.map(it -> WalName.start(it, 16 << 20)).toList();
    return points.descendingKeySet().stream()
        .filter(it -> name.equals(points.get(it)) && starts.contains(it.bytes() & -(16 << 20)))
        .findFirst();
  }
}
