package dev.matriarch.postgres;

import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.Mounts;
import dev.matriarch.postgres.data.WalLocation;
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
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Whether a new copy fits beside a data directory that is kept. The copy is assumed to be as large
 * as the directory without its WAL, on each file system that its tablespaces use.
 *
 * @param dataDir with links resolved: it is renamed there
 * @param keptBytes all that the directory holds
 * @param shortage for the operator; empty: the copy fits
 */
public record CloneSpace(Path dataDir, long keptBytes, Optional<String> shortage) {
  private static final long MEGABYTE = 1024 * 1024;

  /** The places are named as in {@link #sizes}. */
  public record Disk(String directory, List<String> places, long freeBytes) {
    public long needed(Map<String, Long> sizes) {
      return places.stream().mapToLong(it -> sizes.getOrDefault(it, 0L)).sum();
    }
  }

  /** Walks the directory, which may take seconds; empty: it holds nothing. */
  public static Optional<CloneSpace> of(Path dataDir) throws IOException {
    if (!NonEmpty.is(dataDir)) {
      return Optional.empty();
    }
    var real = dataDir.toRealPath();
    var sizes = sizes(real);
    var shortage =
        disks(real).stream()
            .filter(it -> it.freeBytes() < it.needed(sizes))
            .findFirst()
            .map(it ->
                "not enough disk space: the old data directory is kept, and the copy needs about %d MB beside %s, where %d MB are free. Free some space, or stop the agent and remove %s yourself."
                    .formatted(
                        it.needed(sizes) / MEGABYTE,
                        it.directory(),
                        it.freeBytes() / MEGABYTE,
                        real));
    var all = sizes.values().stream().mapToLong(it -> it).sum();
    return Optional.of(new CloneSpace(real, all, shortage));
  }

  /** The file systems of the data and the tablespaces, each named by one of its directories. */
  public static List<Disk> disks(Path dataDir) throws IOException {
    var places = places(dataDir);
    places.remove(WalLocation.LINK);
    var byDevice = new LinkedHashMap<Object, List<String>>();
    for (var place : places.entrySet()) {
      byDevice
          .computeIfAbsent(Mounts.device(place.getValue()), _ -> new ArrayList<>())
          .add(place.getKey());
    }
    var disks = new ArrayList<Disk>();
    for (var names : byDevice.values()) {
      var directory = Objects.requireNonNull(places.get(names.getFirst()));
      disks.add(new Disk(directory.toString(), names, directory.toFile().getUsableSpace()));
    }
    return disks;
  }

  /**
   * The bytes of each tablespace by its OID, and of the data directory by an empty name. What a
   * copy does not have, the WAL and other disks that are mounted there, is counted as {@code
   * pg_wal}. A server may be running in the directory.
   */
  public static Map<String, Long> sizes(Path dataDir) throws IOException {
    var sizes = new HashMap<String, Long>();
    var mounts = Mounts.read();
    for (var place : places(dataDir).entrySet()) {
      var notCopied = new ArrayList<>(mounts.within(place.getValue()));
      notCopied.remove(place.getValue());
      notCopied.add(place.getValue().resolve(WalLocation.LINK));
      Files.walkFileTree(
          place.getValue(),
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              var isCopied = notCopied.stream().noneMatch(file::startsWith);
              sizes.merge(
                  isCopied ? place.getKey() : WalLocation.LINK, attributes.size(), Long::sum);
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

  private static Map<String, Path> places(Path dataDir) throws IOException {
    var real = DataLayout.place(dataDir);
    var places = new TreeMap<>(Map.of("", real));
    LinkedDirectory.of(real).forEach(it -> places.put(it.name(), it.target()));
    return places;
  }

  /** For the operator. */
  public String kept() {
    return "the old data directory (%d MB) is kept as %s.<time>.replaced; remove it when you no longer need it"
        .formatted(Math.ceilDiv(keptBytes, MEGABYTE), dataDir);
  }

  /**
   * Why a running copy must end before it fills the disk. The size of a copy is not known in
   * advance if there is no old data directory, and the source may have grown.
   */
  public static Optional<String> exhausted(Path dataDir) {
    return belowReserve(dataDir).or(() -> belowReserve(dataDir.resolve("pg_wal")));
  }

  /** No server runs during a clone, so the reserve is smaller than that of a trial restore. */
  private static Optional<String> belowReserve(Path directory) {
    var disk = directory.toFile();
    var total = disk.getTotalSpace();
    var reserve = Math.clamp(total / 100, 16 * MEGABYTE, 512 * MEGABYTE);
    // Both values are zero while the directory does not exist.
    return total > 0 && disk.getUsableSpace() < reserve && disk.exists()
        ? Optional.of(
            "not enough disk space: less than %d MB were left in %s. Enlarge the disk, or free some space"
                .formatted(reserve / MEGABYTE, directory))
        : Optional.empty();
  }
}
