package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.replacement.StepFailure;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * The converted data without its table files, as a ZIP archive. Its last entry gives the old and
 * the new path of each relation, so that a standby can link its own files as pg_upgrade did the
 * leader's.
 */
record Parcel(UpgradeDirectories directories) {
  private static final String LINKS = "matriarch.links";

  Path path() {
    return directories.work().resolve("parcel.zip");
  }

  void pack(Snapshot snapshot) throws IOException {
    var root = directories.next();
    var links = new StringBuilder();
    try (var zip = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(path())));
        var tree = Files.walk(root, FileVisitOption.FOLLOW_LINKS)) {
      zip.setLevel(Deflater.BEST_SPEED);
      for (var file : tree.skip(1).toList()) {
        var name = root.relativize(file).toString();
        var attributes = Files.readAttributes(file, BasicFileAttributes.class);
        var origin = snapshot.origin(attributes);
        if (attributes.isDirectory()) {
          zip.putNextEntry(new ZipEntry(name + "/"));
        } else if (origin.isEmpty()) {
          zip.putNextEntry(new ZipEntry(name));
          Files.copy(file, zip);
        } else if (name.matches(".*/\\d+") && Files.notExists(root.resolve(name + "_init"))) {
          // A standby has only the init fork of an unlogged relation.
          links.append(origin.get()).append(' ').append(name).append('\n');
        }
      }
      zip.putNextEntry(new ZipEntry(LINKS));
      zip.write(links.toString().getBytes(StandardCharsets.UTF_8));
    }
  }

  /** The standby must have replayed the checkpoint that was converted. */
  void unpack() throws IOException {
    var root = directories.createDirectory(directories.next());
    directories.linkTablespaces(root);
    var wal = directories.wal();
    if (wal.isPresent()) {
      Files.createSymbolicLink(root.resolve("pg_wal"), directories.createDirectory(wal.get()));
    }
    try (var zip = new ZipInputStream(new BufferedInputStream(Files.newInputStream(path())))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.getName().equals(LINKS)) {
          for (var line : new String(zip.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
            var paths = line.split(" ", -1);
            link(inside(directories.data(), paths[0]), inside(root, paths[1]));
          }
          return;
        }
        if (entry.isDirectory()) {
          var _ = directories.createDirectory(inside(root, entry.getName()));
        } else {
          directories.createFile(inside(root, entry.getName()), zip);
        }
      }
    }
    throw new StepFailure("the converted catalog is incomplete");
  }

  /** Copies of a relation differ in their forks, and in empty segments at the end. */
  private static void link(Path old, Path next) throws IOException {
    if (Files.notExists(old)) {
      throw new StepFailure(
          "the table file %s is missing. Reinitialize this member.".formatted(old));
    }
    for (var fork : List.of("", "_fsm", "_vm")) {
      for (var segment = 0; ; segment++) {
        var ending = fork + (segment == 0 ? "" : "." + segment);
        var file = Path.of(old + ending);
        if (Files.notExists(file)) {
          break;
        }
        var target = Path.of(next + ending);
        Files.deleteIfExists(target);
        Files.createLink(target, file);
      }
    }
  }

  private static Path inside(Path root, String name) {
    var path = root.resolve(name).normalize();
    if (!path.startsWith(root)) {
      throw new StepFailure("the converted catalog has the invalid path " + name);
    }
    return path;
  }
}
