package dev.matriarch.postgres;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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

  /** Walks the directory, which may take seconds; empty: it holds nothing. */
  public static Optional<CloneSpace> of(Path dataDir) throws IOException {
    if (!NonEmpty.is(dataDir)) {
      return Optional.empty();
    }
    var real = dataDir.toRealPath();
    var sizes = new Sizes(real);
    Files.walkFileTree(real, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, sizes);
    var shortage = Optional.<String>empty();
    for (var needed : sizes.needed.entrySet()) {
      var free = needed.getKey().getUsableSpace();
      if (free < needed.getValue()) {
        shortage =
            Optional.of(
                "not enough disk space: the old data directory is kept, and the copy needs about %d MB on %s, where %d MB are free. Free some space, or stop the agent and remove %s yourself."
                    .formatted(
                        needed.getValue() / MEGABYTE, needed.getKey(), free / MEGABYTE, real));
      }
    }
    return Optional.of(new CloneSpace(real, sizes.all, shortage));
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

  private static final class Sizes extends SimpleFileVisitor<Path> {
    private final Path wal;
    private final Map<Path, FileStore> stores = new HashMap<>();
    private final Map<FileStore, Long> needed = new HashMap<>();
    private long all;

    Sizes(Path dataDir) {
      wal = dataDir.resolve("pg_wal");
    }

    @Override
    public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
        throws IOException {
      stores.put(directory, Files.getFileStore(directory));
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      all += attributes.size();
      var store = stores.get(file.getParent());
      if (store != null && !file.startsWith(wal)) {
        needed.merge(store, attributes.size(), Long::sum);
      }
      return FileVisitResult.CONTINUE;
    }

    /** A running server removes files meanwhile. */
    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) {
      return FileVisitResult.CONTINUE;
    }
  }
}
