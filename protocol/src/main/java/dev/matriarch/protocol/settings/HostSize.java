package dev.matriarch.protocol.settings;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a member's host offers, in megabytes.
 *
 * @param limit of its container or service; without one, all memory
 * @param sharedMemory the size of {@code /dev/shm}, where parallel queries and vacuums work
 * @param walVolume the size of the file system that has {@code pg_wal}
 */
public record HostSize(long memory, long limit, long sharedMemory, long walVolume) {
  /** On a small host, the agent's memory counts. */
  private static final long AGENT = 256;

  /** More WAL between checkpoints would prolong a crash recovery, and gain little. */
  private static final long WAL_MAX = 8192;

  /** The memory that a member plans with. */
  public long budget(int percent) {
    return Math.min(limit, memory * percent / 100);
  }

  /** None of them has to be equal on a primary and its standbys. */
  public SortedMap<String, String> parameters(int percent, long connections) {
    var budget = budget(percent);
    var wal = Math.clamp(walVolume * percent / 100 / 10, 256, Math.clamp(budget, 1024, WAL_MAX));
    var parameters = new TreeMap<String, String>();
    Map.of(
            "shared_buffers", Math.max(16, Math.min(budget / 4, (budget - AGENT) / 2)),
            "effective_cache_size", Math.max(16, budget * 3 / 4),
            "maintenance_work_mem", Math.clamp(Math.min(budget / 16, sharedMemory / 2), 16L, 2048L),
            "work_mem", Math.clamp(Math.min(budget / 8 / connections, sharedMemory / 32), 4L, 64L),
            "max_wal_size", wal,
            "min_wal_size", Math.max(80, wal / 16))
        .forEach((name, megabytes) -> parameters.put(name, megabytes + "MB"));
    return parameters;
  }
}
