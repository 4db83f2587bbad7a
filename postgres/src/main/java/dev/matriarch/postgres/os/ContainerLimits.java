package dev.matriarch.postgres.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The limits of the topmost visible control group, version 1 or 2. In a container that is the
 * container's own group; on a host it has no limits.
 */
public record ContainerLimits(Path cgroup) {
  public static final ContainerLimits OWN = new ContainerLimits(Path.of("/sys/fs/cgroup"));

  /** In bytes. Version 1 reports the absence of a limit as a huge number. */
  public Optional<Long> memory() {
    return limit("memory.max").or(() -> limit("memory/memory.limit_in_bytes"));
  }

  public boolean hasCpuQuota() {
    return limit("cpu.max").or(() -> limit("cpu/cpu.cfs_quota_us")).isPresent();
  }

  private Optional<Long> limit(String file) {
    try {
      return Files.readAllLines(cgroup.resolve(file)).stream()
          .map(it -> it.replaceFirst(" .*", ""))
          .filter(it -> it.matches("\\d{1,18}"))
          .map(Long::valueOf)
          .findFirst();
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
