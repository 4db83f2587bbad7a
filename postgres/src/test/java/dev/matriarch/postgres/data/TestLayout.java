package dev.matriarch.postgres.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Where a member has its files, relative to a test's directory. Its {@code data_dir} is {@code
 * data}.
 *
 * @param place of the data; if it is another, {@code data} links to it
 * @param links the targets of {@code pg_wal} and of the tablespaces. {@link #LOST} does not exist
 * @param refusal part of the reason why the data cannot be moved; empty if it can
 */
record TestLayout(
    String name, String place, Map<String, String> links, List<String> mounts, String refusal) {
  static final String LOST = "lost";

  private static final String WAL = "pg_wal";
  private static final List<String> OWN_FILES = List.of("server.key", "certs/ca.pem");

  /** Writes a data directory whose files all contain {@code text}. */
  void fill(Path directory, Map<String, Path> targets, int major, String text) throws IOException {
    Files.createDirectories(directory.resolve("pg_tblspc"));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    for (var link : targets.entrySet()) {
      Files.createSymbolicLink(
          directory.resolve(link.getKey()), Files.createDirectories(link.getValue()));
    }
    for (var name : files(major)) {
      var file = directory.resolve(name);
      if (Files.notExists(file.resolveSibling(""))) {
        Files.createDirectories(file.resolveSibling(""));
      }
      Files.writeString(file, text);
    }
    Files.writeString(directory.resolve("PG_VERSION"), major + "\n");
  }

  /** By the name of the link, with the suffix appended to each target. */
  Map<String, Path> targets(Path root, String suffix) {
    var targets = new TreeMap<String, Path>();
    links.forEach((link, target) -> targets.put(link, root.resolve(target + suffix)));
    return targets;
  }

  /** What a server of this version would read in the directory, through its links. */
  Map<String, String> read(Path directory, int major) throws IOException {
    var content = new TreeMap<String, String>();
    for (var name : files(major)) {
      if (Files.exists(directory.resolve(name))) {
        content.put(name, Files.readString(directory.resolve(name)));
      }
    }
    return content;
  }

  List<String> files(int major) {
    var files = new ArrayList<>(List.of("base/5/1", WAL + "/000000010000000000000001"));
    files.addAll(OWN_FILES);
    links.keySet().stream()
        .filter(it -> !it.equals(WAL))
        .sorted()
        .forEach(it -> files.add("%s/PG_%d_1/1".formatted(it, major)));
    return files;
  }

  /** The files that a rewind must keep; the manual excepts a data directory that is mounted. */
  List<String> ownFiles() {
    return mounts.contains(place) ? List.of() : OWN_FILES;
  }
}
