package dev.matriarch.multijvm.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Where a cluster has its files. The tests set {@code tests.memory}, because creating, syncing and
 * deleting data directories on a disk takes much of their time. The benchmarks use the disk.
 */
final class ClusterDirectory {
  private static final String PREFIX = "matriarch-trial";
  private static final Path MEMORY = Path.of("/dev/shm");

  /** Enough for the upgrade of the largest test database on three members. */
  private static final long SPACE_BYTES = 10L << 30;

  private ClusterDirectory() {}

  static Path create() throws IOException {
    return Boolean.getBoolean("tests.memory") && isMemoryUsable()
        ? Files.createTempDirectory(MEMORY, PREFIX)
        : Files.createTempDirectory(PREFIX);
  }

  /** Some tests run scripts from the directory, which the mount option noexec forbids. */
  private static boolean isMemoryUsable() throws IOException {
    return Files.isWritable(MEMORY)
        && Files.getFileStore(MEMORY).getUsableSpace() >= SPACE_BYTES
        && Files.readAllLines(Path.of("/proc/mounts")).stream()
            .noneMatch(it -> it.contains(" " + MEMORY + " ") && it.contains("noexec"));
  }
}
