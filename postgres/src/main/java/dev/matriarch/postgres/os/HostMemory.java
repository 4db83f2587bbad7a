package dev.matriarch.postgres.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The memory of this host, and the limits of this process's control groups, version 1 or 2. They
 * are those of a container or of a systemd unit. Sizes are in bytes.
 *
 * @param root has {@code proc} and {@code sys}
 */
public record HostMemory(Path root) {
  public static final HostMemory OWN = new HostMemory(Path.of("/"));

  public long total() {
    return 1024 * sum(root.resolve("proc/meminfo"), "MemTotal:");
  }

  /** The lowest limit, or the host's memory. */
  public long limit() {
    return groups().mapToLong(HostMemory::limitOf).reduce(total(), Math::min);
  }

  /** What a new process can take; the page cache counts as free. */
  public long available() {
    return groups()
        .mapToLong(it -> limitOf(it) - used(it.resolve("memory.stat")))
        .reduce(1024 * sum(root.resolve("proc/meminfo"), "MemAvailable:"), Math::min);
  }

  private static long used(Path statistics) {
    return Math.max(sum(statistics, "anon|shmem"), sum(statistics, "total_rss|total_shmem"));
  }

  /**
   * With their ancestors. A container may see the host's name of its group, which is mounted as the
   * top.
   */
  private Stream<Path> groups() {
    return lines(root.resolve("proc/self/cgroup"))
        .map(it -> it.split(":", 3))
        .filter(it -> it.length == 3 && it[1].matches("|(.*,)?memory(,.*)?"))
        .flatMap(fields -> {
          var top = root.resolve(fields[1].isEmpty() ? "sys/fs/cgroup" : "sys/fs/cgroup/memory");
          return Stream.iterate(
              Path.of(top + fields[2]), it -> it.startsWith(top), it -> it.resolveSibling(""));
        });
  }

  private static long limitOf(Path group) {
    return Stream.of("memory.max", "memory.high", "memory.limit_in_bytes")
        .flatMap(it -> lines(group.resolve(it)))
        .filter(it -> it.matches("\\d{1,18}"))
        .mapToLong(Long::parseLong)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static long sum(Path file, String keys) {
    return lines(file)
        .map(it -> it.split(" +", -1))
        .filter(it -> it[0].matches(keys))
        .mapToLong(it -> Long.parseLong(it[1]))
        .sum();
  }

  private static Stream<String> lines(Path file) {
    try {
      return Files.readAllLines(file).stream();
    } catch (IOException _) {
      return Stream.empty();
    }
  }
}
