package dev.matriarch.actors.recovery;

import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.backup.WalArchive;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A WAL archive in a repository. Each directory is listed once, when it is first needed. */
final class ListedArchive implements WalArchive {
  private static final long DEFAULT_SEGMENT_BYTES = 16 << 20;

  private final RepositoryReader reader;
  private final Stanza.Database database;
  private final String path;
  private final long segmentBytes;
  private final NavigableMap<String, Instant> top;
  private final NavigableMap<Integer, String> lastSegments = new TreeMap<>();
  private final Map<String, NavigableMap<String, Instant>> directories = new HashMap<>();

  ListedArchive(RepositoryReader reader, Stanza stanza, Stanza.Database database) {
    this.reader = reader;
    this.database = database;
    path = "archive/%s/%s".formatted(stanza.name(), database.archiveId());
    segmentBytes =
        stanza.backups().reversed().stream()
            .filter(it -> it.database().equals(database))
            .flatMap(it -> new BackupManifest(reader, it).segmentBytes().stream())
            .findFirst()
            .orElse(DEFAULT_SEGMENT_BYTES);

    top = reader.list(path);
    for (var name : top.descendingKeySet()) {
      if (name.matches("[0-7][0-9A-F]{15}")
          && !lastSegments.containsKey(WalName.timeline(name))
          && !segments(name).isEmpty()) {
        lastSegments.put(WalName.timeline(name), segments(name).lastKey());
      }
    }
  }

  /** Without partial segments, backup labels and unfinished uploads. */
  private NavigableMap<String, Instant> segments(String directory) {
    return directories.computeIfAbsent(
        directory,
        _ -> {
          var segments = new TreeMap<String, Instant>();
          reader
              .list(path + "/" + directory)
              .forEach((name, time) -> {
                if (name.matches("[0-9A-F]{24}-[0-9a-f]+(\\.\\w+)?")) {
                  segments.put(name.substring(0, 24), time);
                }
              });
          return segments;
        });
  }

  @Override
  public NavigableSet<Integer> timelines() {
    return lastSegments.navigableKeySet();
  }

  @Override
  public String lastSegment(int timeline) {
    return Objects.requireNonNull(lastSegments.get(timeline));
  }

  @Override
  public Optional<Instant> archivedAt(String file) {
    return Optional.ofNullable(
        (file.contains(".") ? top : segments(file.substring(0, 16))).get(file));
  }

  @Override
  public Lineage lineage(int timeline) {
    var history =
        read(
            WalName.history(timeline),
            it -> TimelineHistory.parse(Files.readString(it, StandardCharsets.ISO_8859_1)));
    return new Lineage(
        database.systemIdentifier(),
        Integer.parseInt(database.major()),
        timeline,
        history.orElse(TimelineHistory.EMPTY),
        segmentBytes);
  }

  @Override
  public Optional<Instant> recordedStart(int timeline) {
    return stored(StoredConfiguration.fileName(timeline))
        .map(it -> Instant.ofEpochMilli(it.began()));
  }

  /** The one that was last in force. */
  Optional<StoredConfiguration> configuration() {
    return top.descendingKeySet().stream()
        .filter(it -> it.endsWith(StoredConfiguration.SUFFIX))
        .findFirst()
        .flatMap(this::stored);
  }

  private Optional<StoredConfiguration> stored(String file) {
    return read(file, StoredConfiguration::read).flatMap(it -> it);
  }

  Instant lastWrite() {
    return Stream.concat(
            top.values().stream(),
            lastSegments.values().stream().flatMap(it -> archivedAt(it).stream()))
        .max(Comparator.naturalOrder())
        .orElse(Instant.EPOCH);
  }

  private <T> Optional<T> read(String file, RepositoryReader.Parser<T> parser) {
    return archivedAt(file).map(_ -> reader.get(path + "/" + file, parser));
  }
}
