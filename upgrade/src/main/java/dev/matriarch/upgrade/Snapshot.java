package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A stand-in for the stopped data directory, on which pg_upgrade runs. The files of tables and
 * indexes are hard links, and all else is copied. pg_upgrade starts the old server and disables its
 * control file, but does not write to those files, so the real directory stays as it was.
 */
final class Snapshot {
  /** Sequences and catalogs are left out, because reading them can write to them. */
  private static final String RELATIONS =
      """
      SELECT pg_relation_filepath(oid) FROM pg_class
      WHERE relkind IN ('r', 'i', 't', 'm') AND relpersistence <> 't'
        AND (oid >= 16384 OR oid IN ('pg_largeobject'::regclass, 'pg_largeobject_loid_pn_index'::regclass))
        AND pg_relation_filepath(oid) IS NOT NULL
      """;

  /** What follows the name of a relation in its other forks and segments. */
  static final Pattern FORK_AND_SEGMENT = Pattern.compile("(_fsm|_vm)?(\\.\\d+)?$");

  private final UpgradeDirectories directories;

  Snapshot(UpgradeDirectories directories) {
    this.directories = directories;
  }

  /** Lists the relations of the running server. One that is created later is copied. */
  static Snapshot of(PostgresHost host, UpgradeDirectories directories)
      throws IOException, SQLException {
    var snapshot = new Snapshot(directories);
    try (var index = snapshot.index()) {
      ServerFacts.scanAllDatabases(host, RELATIONS, it -> index.put(it, ""));
    }
    return snapshot;
  }

  /**
   * Has the path of each relation, and maps each linked inode to its modification time and path.
   */
  DiskMap index() throws IOException {
    return new DiskMap(directories.work().resolve("snapshot.index"));
  }

  Path path() {
    return directories.work().resolve("old");
  }

  void create(ControlData control) throws IOException {
    var data = directories.data();
    directories.linkTablespaces(directories.createDirectory(path()));
    for (var entry : UpgradeDirectories.list(data)) {
      var name = entry.getFileName().toString();
      if (name.matches("PG_VERSION|base|global|pg_(?!wal$|log$|upgrade)[a-z_]+")) {
        try (var index = index()) {
          FileTree.walk(
              entry,
              (file, attributes) -> add(index, file, attributes),
              FileVisitOption.FOLLOW_LINKS);
        }
      }
    }
    addWal(control);
  }

  private void add(DiskMap index, Path file, BasicFileAttributes attributes) throws IOException {
    var relative = directories.data().relativize(file).toString();
    var target = path().resolve(relative);
    if (attributes.isDirectory()) {
      var _ = directories.createDirectory(target);
    } else if (index.get(FORK_AND_SEGMENT.matcher(relative).replaceFirst("")).isPresent()) {
      Files.createLink(target, file);
      index.put(String.valueOf(attributes.fileKey()), stamp(attributes) + relative);
    } else {
      Files.copy(file, target, StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  /** The server writes only after the checkpoint. It reads earlier segments for logical slots. */
  private void addWal(ControlData control) throws IOException {
    var wal = directories.createDirectory(path().resolve("pg_wal"));
    var _ = directories.createDirectory(wal.resolve("archive_status"));
    var at = control.checkpoint();
    var current = control.walFile(at.lsn().bytes());
    // The record can continue in the next segment.
    var following = control.walFile(at.lsn().bytes() + 1024);
    try (var files = Files.newDirectoryStream(directories.data().resolve("pg_wal"))) {
      for (var file : files) {
        var name = file.getFileName().toString();
        if (name.equals(current) || name.equals(following)) {
          Files.copy(file, wal.resolve(name), StandardCopyOption.COPY_ATTRIBUTES);
        } else if (name.endsWith(".history")
            || (name.matches("[0-9A-F]{24}") && name.compareTo(current) < 0)) {
          Files.createSymbolicLink(wal.resolve(name), file);
        }
      }
    }
  }

  /** The path in the old data directory that a file of the new one is a link to. */
  static Optional<String> origin(DiskMap index, BasicFileAttributes file) throws IOException {
    var entry = index.get(String.valueOf(file.fileKey()));
    var origin = entry.map(it -> it.substring(it.indexOf(' ') + 1));
    if (entry.isPresent() && !entry.get().startsWith(stamp(file))) {
      throw new StepFailure(
          "%s was modified while pg_upgrade ran. Check the extensions in shared_preload_libraries."
              .formatted(origin.orElseThrow()));
    }
    return origin;
  }

  private static String stamp(BasicFileAttributes file) {
    return file.lastModifiedTime().to(TimeUnit.NANOSECONDS) + " ";
  }

  /** The new tablespace directories also hold the snapshot's subdirectory of the old version. */
  void deleteFromTablespaces(int newMajor) throws IOException {
    for (var tablespace : LinkedDirectory.tablespaces(path())) {
      for (var version : UpgradeDirectories.list(tablespace)) {
        if (!version.getFileName().toString().startsWith("PG_%d_".formatted(newMajor))) {
          UpgradeDirectories.delete(version);
        }
      }
    }
  }
}
