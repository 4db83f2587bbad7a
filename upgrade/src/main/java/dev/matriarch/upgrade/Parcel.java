package dev.matriarch.upgrade;

import dev.matriarch.replacement.StepFailure;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * The converted data without its table files, as ZIP entries. Its last entry gives the old and the
 * new path of each relation, so that a standby can link its own files as pg_upgrade did the
 * leader's.
 */
record Parcel(UpgradeDirectories directories) {
  private static final String LINKS = "matriarch.links";
  private static final Pattern MAIN_FORK = Pattern.compile(".*/\\d+");

  Path path() {
    return directories.work().resolve("parcel.zip");
  }

  void pack(Snapshot snapshot) throws IOException {
    var root = directories.next();
    var slots = root.resolve("pg_replslot");
    var list = directories.work().resolve(LINKS);
    try (var out = new BufferedOutputStream(Files.newOutputStream(path()));
        var links = Files.newBufferedWriter(list);
        var index = snapshot.index()) {
      FileTree.Visitor add =
          (file, attributes) -> {
            // Nothing would advance a standby's copy of a logical slot, so it would retain all WAL.
            if (file.equals(root) || (file.startsWith(slots) && !file.equals(slots))) {
              return;
            }
            var name = root.relativize(file).toString();
            var origin = Snapshot.origin(index, attributes);
            if (origin.isEmpty()) {
              Entry.write(out, attributes.isDirectory() ? name + "/" : name, file);
            } else if (MAIN_FORK.matcher(name).matches()
                && !Files.exists(root.resolve(name + "_init"))) {
              // A standby has only the init fork of an unlogged relation.
              links.write(origin.get() + " " + name + "\n");
            }
          };
      FileTree.walk(root, add, FileVisitOption.FOLLOW_LINKS);
      links.flush();
      Entry.write(out, LINKS, list);
    }
  }

  /** One stream for all entries would keep them in memory, for a directory that no reader needs. */
  private static final class Entry extends ZipOutputStream {
    private Entry(OutputStream out) {
      super(out);
    }

    static void write(OutputStream out, String name, Path file) throws IOException {
      try (var zip = new Entry(out)) {
        zip.setLevel(Deflater.BEST_SPEED);
        zip.putNextEntry(new ZipEntry(name));
        if (!name.endsWith("/")) {
          Files.copy(file, zip);
        }
        zip.closeEntry();
      }
    }

    @Override
    public void close() {
      def.end();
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
          var lines = new BufferedReader(new InputStreamReader(zip, StandardCharsets.UTF_8));
          for (var line = lines.readLine(); line != null; line = lines.readLine()) {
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
