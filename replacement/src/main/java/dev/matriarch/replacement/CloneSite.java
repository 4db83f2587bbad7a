package dev.matriarch.replacement;

import dev.matriarch.postgres.data.DirectorySwap;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Whether a member can move its data aside, and has room for a clone. A place is the OID of a
 * tablespace, or an empty name for the data directory.
 *
 * @param obstacles see {@link DataLayout}
 */
public record CloneSite(List<String> obstacles, List<Disk> disks) {
  private static final String DATA = "";

  /** A file system, named by one of its directories. */
  public record Disk(String directory, List<String> places, long freeBytes) {}

  public static CloneSite of(Path dataDir) throws IOException {
    // Nothing has to be moved, and nothing is known about its tablespaces.
    if (PgVersion.majorOf(dataDir).isEmpty()) {
      return new CloneSite(List.of(), List.of());
    }
    var byDevice = new LinkedHashMap<Object, List<Map.Entry<String, Path>>>();
    for (var place : places(dataDir).entrySet()) {
      byDevice
          .computeIfAbsent(Files.getAttribute(place.getValue(), "unix:dev"), _ -> new ArrayList<>())
          .add(place);
    }
    var disks = new ArrayList<Disk>();
    for (var places : byDevice.values()) {
      var directory = places.getFirst().getValue();
      disks.add(
          new Disk(
              directory.toString(),
              places.stream().map(Map.Entry::getKey).toList(),
              directory.toFile().getUsableSpace()));
    }
    return new CloneSite(DataLayout.problems(dataDir), disks);
  }

  /** The size of each place without the WAL. A server may be running in the directory. */
  public static Map<String, Long> sizes(Path dataDir) throws IOException {
    var sizes = new HashMap<String, Long>();
    for (var place : places(dataDir).entrySet()) {
      var wal = place.getValue().resolve("pg_wal");
      Files.walkFileTree(
          place.getValue(),
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              sizes.merge(place.getKey(), file.startsWith(wal) ? 0 : attributes.size(), Long::sum);
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) {
              return FileVisitResult.CONTINUE;
            }
          });
    }
    return sizes;
  }

  /** Why data of these {@link #sizes} cannot be cloned here. */
  public List<String> problems(Map<String, Long> sizes) {
    var problems = new ArrayList<>(obstacles);
    for (var disk : disks) {
      var needed = disk.places().stream().mapToLong(it -> sizes.getOrDefault(it, 0L)).sum();
      if (needed > disk.freeBytes()) {
        problems.add(
            "the clone needs about %d MB beside %s, where %d MB are free. Free some space."
                .formatted(needed >> 20, disk.directory(), disk.freeBytes() >> 20));
      }
    }
    return problems;
  }

  private static Map<String, Path> places(Path dataDir) throws IOException {
    var real = DirectorySwap.place(dataDir);
    var places = new TreeMap<>(Map.of(DATA, real));
    MoveAside.linksIn(real)
        .forEach((link, target) -> places.put(link.getFileName().toString(), target));
    places.remove("pg_wal");
    return places;
  }
}
