package dev.matriarch.backup.repository;

import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.backup.WalArchive;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A WAL archive, as the repositories list it. Each directory is listed when it is first needed, so
 * all calls can block, and throw {@link PgBackRest.Failure}. For one thread.
 */
public final class ListedArchive implements WalArchive {
  /** An archive can have more segments than fit into the heap. */
  private static final int DIRECTORIES_KEPT = 16;

  private static final int DIRECTORY_DIGITS = 16;

  /** Segments are uploaded in parallel, so one can appear this much later than the next. */
  private static final int UPLOAD_SECONDS = 3;

  /** Without partial segments, backup labels and unfinished uploads. */
  private static final Pattern SEGMENT = Pattern.compile("([0-9A-F]{24})-[0-9a-f]+(\\.\\w{2,3})?");

  private static final Pattern DIRECTORY = Pattern.compile("[0-7][0-9A-F]{15}");

  private static final long DEFAULT_SEGMENT_BYTES = 16 << 20;

  private record File(RepositoryReader reader, String path, Instant time) {}

  private final PgBackRest pgBackRest;
  private final List<Stanza.Database> databases;
  private final long segmentBytes;
  private final Runnable beforeListing;
  private final Map<String, NavigableMap<String, File>> directories = new HashMap<>();
  private final Map<Integer, Optional<String>> lastSegments = new HashMap<>();
  private final Map<Integer, Lineage> lineages = new HashMap<>();

  /**
   * @param databases the same data in one or more repositories; a recovery takes each file from any
   *     of them
   */
  public ListedArchive(PgBackRest pgBackRest, List<Stanza.Database> databases, long segmentBytes) {
    this(pgBackRest, databases, segmentBytes, () -> {});
  }

  /** For a caller whose timeout grows with the size of the archive. */
  public ListedArchive(
      PgBackRest pgBackRest,
      List<Stanza.Database> databases,
      long segmentBytes,
      Runnable beforeListing) {
    this.beforeListing = beforeListing;
    this.pgBackRest = pgBackRest;
    this.databases = List.copyOf(databases);
    this.segmentBytes = segmentBytes;
  }

  /** For a host without the data, where only the backups tell the size of a segment. */
  public static ListedArchive ofBackups(
      PgBackRest pgBackRest, Stanza stanza, List<Stanza.Database> databases) {
    var segmentBytes =
        stanza.backups().reversed().stream()
            .filter(it -> databases.contains(it.database()))
            .flatMap(
                it -> BackupManifest.read(pgBackRest, it).segmentBytes(it.firstSegment()).stream())
            .findFirst()
            .orElse(DEFAULT_SEGMENT_BYTES);
    return new ListedArchive(pgBackRest, databases, segmentBytes);
  }

  /** The names of the segments in a directory; "" has the directories and all other files. */
  public NavigableSet<String> names(String directory) {
    return files(directory).navigableKeySet();
  }

  @Override
  public NavigableSet<Integer> timelines() {
    return directoryNames()
        .map(WalName::timeline)
        .filter(it -> last(it).isPresent())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Override
  public String lastSegment(int timeline) {
    return last(timeline).orElseThrow();
  }

  @Override
  public Optional<Instant> archivedAt(String file) {
    return find(file).map(File::time);
  }

  @Override
  public Lineage lineage(int timeline) {
    return lineages.computeIfAbsent(
        timeline,
        _ ->
            new Lineage(
                databases.getFirst().systemIdentifier(),
                Integer.parseInt(databases.getFirst().major()),
                timeline,
                read(
                        WalName.history(timeline),
                        it ->
                            TimelineHistory.parse(
                                Files.readString(it, StandardCharsets.ISO_8859_1)))
                    .orElse(TimelineHistory.EMPTY),
                segmentBytes));
  }

  @Override
  public Optional<Instant> recordedStart(int timeline) {
    return StoredConfiguration.of(this, timeline).map(it -> Instant.ofEpochMilli(it.began()));
  }

  @Override
  public Optional<Lsn> restorePoint(String name, Stream<String> segments) {
    return new RestorePointSearch(pgBackRest, this, databases.getFirst().systemIdentifier())
        .last(name, segments);
  }

  /** The end of the last segment of the highest timeline. */
  public Optional<Position> end() {
    return directoryNames()
        .map(this::names)
        .filter(it -> !it.isEmpty())
        .findFirst()
        .map(NavigableSet::last)
        .map(it ->
            new Position(
                WalName.timeline(it), new Lsn(WalName.start(it, segmentBytes) + segmentBytes)));
  }

  /** When any server last wrote to the archive, by the repository's clock. */
  public Instant lastWrite() {
    return Stream.concat(names("").stream(), timelines().stream().map(this::lastSegment))
        .flatMap(it -> archivedAt(it).stream())
        .max(Comparator.naturalOrder())
        .orElse(Instant.EPOCH);
  }

  /** Reads a file that is not a segment; empty if it is missing. */
  public <T> Optional<T> read(String name, PgBackRest.Parser<T> parser) {
    return find(name).map(it -> it.reader().get(it.path(), parser));
  }

  /** Reads an archived segment without a data directory. */
  <T> T readSegment(String segment, PgBackRest.Parser<T> parser) {
    var file = find(segment).orElseThrow();
    return file.reader().getDecompressed(file.path(), parser);
  }

  private Optional<String> last(int timeline) {
    return lastSegments.computeIfAbsent(
        timeline,
        _ ->
            directoryNames()
                .filter(it -> WalName.timeline(it) == timeline)
                .flatMap(it -> names(it).reversed().stream())
                .findFirst());
  }

  /** Newest first. */
  private Stream<String> directoryNames() {
    return names("").reversed().stream().filter(DIRECTORY.asMatchPredicate());
  }

  private Optional<File> find(String name) {
    var isSegment = name.matches("[0-9A-F]{24}");
    return Optional.ofNullable(
        files(isSegment ? name.substring(0, DIRECTORY_DIGITS) : "").get(name));
  }

  private NavigableMap<String, File> files(String directory) {
    if (directories.size() > DIRECTORIES_KEPT) {
      directories.keySet().removeIf(it -> !it.isEmpty());
    }
    return directories.computeIfAbsent(directory, this::listSettled);
  }

  private NavigableMap<String, File> listSettled(String directory) {
    var files = list(directory);
    for (var i = 0; i < UPLOAD_SECONDS && !directory.isEmpty() && hasRecentGap(files); i++) {
      try {
        Thread.sleep(Duration.ofSeconds(1));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new PgBackRest.Failure("canceled while the repository was listed");
      }
      files = list(directory).headMap(files.lastKey(), true);
    }
    return files;
  }

  private boolean hasRecentGap(NavigableMap<String, File> segments) {
    var recent = Instant.now().minusSeconds(UPLOAD_SECONDS);
    return segments.entrySet().stream()
        .filter(it -> it.getValue().time().isAfter(recent))
        .anyMatch(it -> {
          var previous = segments.lowerKey(it.getKey());
          return previous != null
              && WalName.start(it.getKey(), segmentBytes) - WalName.start(previous, segmentBytes)
                  > segmentBytes;
        });
  }

  private NavigableMap<String, File> list(String directory) {
    var files = new TreeMap<String, File>();
    for (var database : databases) {
      beforeListing.run();
      var reader = new RepositoryReader(pgBackRest, database.repository());
      var path = Path.of("archive", pgBackRest.stanza(), database.archiveId(), directory);
      reader
          .list(path.toString())
          .forEach((name, time) -> {
            var segment = SEGMENT.matcher(name);
            if (directory.isEmpty() || segment.matches()) {
              files.putIfAbsent(
                  directory.isEmpty() ? name : segment.group(1),
                  new File(reader, path + "/" + name, time));
            }
          });
    }
    return files;
  }
}
