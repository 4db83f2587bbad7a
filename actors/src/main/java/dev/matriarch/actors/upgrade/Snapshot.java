package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A stand-in for the stopped data directory, on which pg_upgrade runs. The files of tables and
 * indexes are hard links, and all else is copied. pg_upgrade starts the old server and disables its
 * control file, but does not write to those files, so the real directory stays as it was.
 */
final class Snapshot {
  /** Sequences and catalogs are left out, because reading them can write to them. */
  static final String RELATIONS =
      """
      SELECT pg_relation_filepath(oid) FROM pg_class
      WHERE relkind IN ('r', 'i', 't', 'm') AND relpersistence <> 't'
        AND (oid >= 16384 OR oid IN ('pg_largeobject'::regclass, 'pg_largeobject_loid_pn_index'::regclass))
        AND pg_relation_filepath(oid) IS NOT NULL
      """;

  /** What follows the name of a relation in its other forks and segments. */
  static final Pattern FORK_AND_SEGMENT = Pattern.compile("(_fsm|_vm)?(\\.\\d+)?$");

  private record Linked(String path, FileTime modified) {}

  private final UpgradeDirectories directories;
  private final Set<String> relations;
  private final Map<Object, Linked> linked = new HashMap<>();

  /** A relation that was created after {@code relations} were listed is copied. */
  Snapshot(UpgradeDirectories directories, Set<String> relations) {
    this.directories = directories;
    this.relations = relations;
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
        try (var tree = Files.walk(entry, FileVisitOption.FOLLOW_LINKS)) {
          for (var each : tree.toList()) {
            add(each, data.relativize(each).toString());
          }
        }
      }
    }
    addWal(control);
  }

  private void add(Path file, String relative) throws IOException {
    var target = path().resolve(relative);
    var attributes = Files.readAttributes(file, BasicFileAttributes.class);
    if (attributes.isDirectory()) {
      var _ = directories.createDirectory(target);
    } else if (relations.contains(FORK_AND_SEGMENT.matcher(relative).replaceFirst(""))) {
      Files.createLink(target, file);
      linked.put(attributes.fileKey(), new Linked(relative, attributes.lastModifiedTime()));
    } else {
      Files.copy(file, target, StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  /** The server writes only after the checkpoint. It reads earlier segments for logical slots. */
  private void addWal(ControlData control) throws IOException {
    var wal = directories.createDirectory(path().resolve("pg_wal"));
    var _ = directories.createDirectory(wal.resolve("archive_status"));
    var at = control.checkpoint();
    var current = segment(at.timeline(), at.lsn().bytes(), control.walSegmentBytes());
    // The record can continue in the next segment.
    var following = segment(at.timeline(), at.lsn().bytes() + 1024, control.walSegmentBytes());
    for (var file : UpgradeDirectories.list(directories.data().resolve("pg_wal"))) {
      var name = file.getFileName().toString();
      if (name.equals(current) || name.equals(following)) {
        Files.copy(file, wal.resolve(name), StandardCopyOption.COPY_ATTRIBUTES);
      } else if (name.endsWith(".history")
          || (name.matches("[0-9A-F]{24}") && name.compareTo(current) < 0)) {
        Files.createSymbolicLink(wal.resolve(name), file);
      }
    }
  }

  private static String segment(int timeline, long lsn, int segmentBytes) {
    return "%08X%08X%08X"
        .formatted(timeline, lsn >>> Integer.SIZE, (lsn & 0xFFFF_FFFFL) / segmentBytes);
  }

  /** The path in the old data directory that a file of the new one is a link to. */
  Optional<String> origin(BasicFileAttributes file) {
    var origin = Optional.ofNullable(linked.get(file.fileKey()));
    if (origin.filter(it -> !it.modified().equals(file.lastModifiedTime())).isPresent()) {
      throw new StepFailure(
          "%s was modified while pg_upgrade ran. Check the extensions in shared_preload_libraries."
              .formatted(origin.get().path()));
    }
    return origin.map(Linked::path);
  }

  /** The new tablespace directories also hold the snapshot's subdirectory of the old version. */
  void deleteFromTablespaces(int newMajor) throws IOException {
    for (var tablespace : UpgradeDirectories.list(path().resolve("pg_tblspc"))) {
      for (var version : UpgradeDirectories.list(tablespace)) {
        if (!version.getFileName().toString().startsWith("PG_%d_".formatted(newMajor))) {
          UpgradeDirectories.delete(version);
        }
      }
    }
  }
}
