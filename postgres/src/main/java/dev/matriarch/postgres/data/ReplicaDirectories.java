package dev.matriarch.postgres.data;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The directories that a backup is restored into. They are never those that the backup names.
 *
 * @param links the directories of {@code pg_wal} and the tablespaces, by the name of the link
 */
public record ReplicaDirectories(Path dataDir, SortedMap<String, Path> links) {
  private static final String WAL = WalLocation.LINK;

  private static final String TABLESPACES =
      "SELECT oid, pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname !~ '^pg_'";

  /** Those that the member uses. */
  public static ReplicaDirectories existing(Path dataDir) throws IOException {
    var links = new TreeMap<String, Path>();
    for (var linked : LinkedDirectory.of(dataDir)) {
      links.put(linked.name(), Files.readSymbolicLink(linked.link()));
    }
    WalLocation.of(dataDir).ifPresent(it -> links.putIfAbsent(WAL, it));
    return new ReplicaDirectories(dataDir, links);
  }

  /**
   * Those that pg_basebackup would fill.
   *
   * @param options as {@code postgresql.basebackup} has them
   */
  public static ReplicaDirectories ofClone(
      WalLocation wal, Map<String, List<String>> options, Connection leader)
      throws IOException, SQLException {
    var mapped = new HashMap<Path, Path>();
    for (var option : options.getOrDefault("tablespace-mapping", List.of())) {
      var mapping = option.split("(?<!\\\\)=", -1);
      if (mapping.length == 2) {
        mapped.put(
            Path.of(mapping[0].replace("\\=", "=")), Path.of(mapping[1].replace("\\=", "=")));
      }
    }
    var links = new TreeMap<String, Path>();
    for (var tablespace : Sql.rows(leader, TABLESPACES, Sql::columns)) {
      var location = Path.of(tablespace.getLast());
      links.put(tablespace.getFirst(), mapped.getOrDefault(location, location));
    }
    wal.next().ifPresent(it -> links.put(WAL, it));
    return new ReplicaDirectories(wal.dataDir(), links);
  }

  /** Their OIDs. */
  public SortedSet<String> tablespaces() {
    var oids = new TreeSet<>(links.keySet());
    oids.remove(WAL);
    return oids;
  }

  /** Empty with tablespaces, among whose disks the data is divided. */
  public Optional<Long> freeBytes() throws IOException {
    var existing = Files.exists(dataDir) ? dataDir : DurableFiles.parentOf(dataDir);
    return tablespaces().isEmpty()
        ? Optional.of(Files.getFileStore(existing).getUsableSpace())
        : Optional.empty();
  }

  /** A linked directory that has content. */
  public Optional<Path> taken() throws IOException {
    for (var directory : links.values()) {
      if (!DurableFiles.isEmptyOrAbsent(directory)) {
        return Optional.of(directory);
      }
    }
    return Optional.empty();
  }

  /**
   * Deletes data that was restored into empty directories. A replay may have added a tablespace in
   * a directory that has other files, too.
   */
  public void clear(int major) throws IOException {
    for (var link : links.entrySet()) {
      if (link.getKey().equals(WAL)) {
        DurableFiles.deleteContent(link.getValue());
        continue;
      }
      try (var own = Files.newDirectoryStream(link.getValue(), "PG_%d_*".formatted(major))) {
        for (var directory : own) {
          DurableFiles.deleteContent(directory);
          DurableFiles.delete(directory);
        }
      }
    }
    if (Files.exists(dataDir)) {
      DurableFiles.deleteContent(dataDir);
    }
  }
}
