package dev.matriarch.postgres.data;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration files and certificates in the leader's data directory. A clone would get them.
 * A backup has old ones, which no replay updates, and which may admit clients that are now denied.
 */
public final class LeaderFiles {
  /** For other files of the top directory, such as lists that {@code pg_hba.conf} includes. */
  private static final long OTHER_BYTES_MAX = 256 << 10;

  /** PostgreSQL's functions follow links, which may form a cycle. */
  private static final int DEPTH_MAX = 3;

  private static final String ENTRIES =
      """
      SELECT name, isdir, size
        FROM pg_ls_dir(?, true, false) name, pg_stat_file(? || '/' || name, true)
       WHERE size IS NOT NULL\
      """;

  private record Entry(Path path, boolean isDirectory, long bytes) {
    boolean isWanted() {
      var name = String.valueOf(path.getFileName());
      var isTop = path.getNameCount() == 1;
      if (path.isAbsolute() || path.normalize().startsWith("..")) {
        return false;
      }
      if (isTop && !FileClass.of(name, isDirectory).followsLeader()) {
        return false;
      }
      // Other files in subdirectories may be logs, or data that an extension keeps by the WAL.
      return isDirectory
          ? path.getNameCount() < DEPTH_MAX
          : FileClass.isConfiguration(path) || (isTop && bytes <= OTHER_BYTES_MAX);
    }
  }

  private final SortedMap<Path, byte[]> files = new TreeMap<>();

  private LeaderFiles() {}

  /** Needs the privileges of the rewind role. */
  public static LeaderFiles read(Connection leader) throws SQLException {
    var all = new LeaderFiles();
    all.add(leader, Path.of(""));
    return all;
  }

  private void add(Connection leader, Path directory) throws SQLException {
    var listed = "./" + directory;
    var entries =
        Sql.rows(
            leader,
            ENTRIES,
            it -> new Entry(directory.resolve(it.getString(1)), it.getBoolean(2), it.getLong(3)),
            listed,
            listed);
    for (var entry : entries.stream().filter(Entry::isWanted).toList()) {
      if (entry.isDirectory()) {
        add(leader, entry.path());
      } else {
        var sql = "SELECT pg_read_binary_file(?)";
        files.put(
            entry.path(), Sql.row(leader, sql, it -> it.getBytes(1), entry.path().toString()));
      }
    }
  }

  /** Replaces such files of a restored backup, and deletes those that the leader does not have. */
  public void replaceIn(Path dataDir) throws IOException {
    deleteOthers(dataDir, dataDir);
    for (var file : files.entrySet()) {
      var path = dataDir.resolve(file.getKey());
      create(DurableFiles.parentOf(path));
      if (path.toString().matches(".*\\.(key|pem)")) {
        OwnedFile.replacePrivate(path, file.getValue(), dataDir);
      } else {
        var _ = OwnedFile.replace(path, file.getValue(), dataDir);
      }
    }
  }

  private void deleteOthers(Path dataDir, Path directory) throws IOException {
    try (var paths = Files.list(directory)) {
      for (var path : paths.toList()) {
        var isDirectory = Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
        var entry = new Entry(dataDir.relativize(path), isDirectory, path.toFile().length());
        if (entry.isWanted() && isDirectory) {
          deleteOthers(dataDir, path);
        } else if (entry.isWanted()
            && !Files.isSymbolicLink(path)
            && !files.containsKey(entry.path())) {
          DurableFiles.delete(path);
        }
      }
    }
  }

  private static void create(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      var parent = DurableFiles.parentOf(directory);
      create(parent);
      DirectoryMover.create(directory, parent);
    }
  }
}
