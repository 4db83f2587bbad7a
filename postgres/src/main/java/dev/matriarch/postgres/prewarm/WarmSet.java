package dev.matriarch.postgres.prewarm;

import dev.matriarch.protocol.status.failover.Warmth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * The blocks that a standby keeps cached: the start of the list, as far as it fits. Blocks that its
 * files do not have are ignored.
 */
record WarmSet(Path dataDir, HotBlocks list, long memoryBytes) {
  /** A write of WAL queues behind at most this much. */
  private static final int BATCH_BYTES = 128 << 10;

  /** Paces the reading. */
  interface Throttle {
    /** Returns whether to continue. */
    boolean afterReading(long bytes) throws InterruptedException;
  }

  /**
   * Counts the blocks, and touches the cached ones so that the kernel keeps them. Reads none from
   * disk.
   */
  Warmth retain() throws IOException, InterruptedException {
    long hot = 0;
    long cached = 0;
    var breaks = new CpuBreaks();
    try (var cursor = list.open()) {
      var size = cursor.blockBytes();
      var room = memoryBytes / size;
      for (var entry = cursor.next(); entry.isPresent(); entry = cursor.next()) {
        try (var file = new CachedFile(dataDir.resolve(entry.get().path()), size)) {
          var existing = entry.get().blocks().get(0, file.blocks());
          var wanted = first(room - hot, existing);
          hot += existing.cardinality();
          if (!wanted.isEmpty()) {
            wanted.and(file.resident());
            file.touch(wanted);
            cached += wanted.cardinality();
          }
        }
        breaks.takeIfDue();
      }
      return new Warmth(hot * size, cached * size, (Math.min(hot, room) - cached) * size);
    }
  }

  /** Reads the blocks that are not cached. */
  void read(Throttle throttle) throws IOException, InterruptedException {
    try (var cursor = list.open()) {
      var size = cursor.blockBytes();
      var room = memoryBytes / size;
      for (var entry = cursor.next(); entry.isPresent() && room > 0; entry = cursor.next()) {
        try (var file = new CachedFile(dataDir.resolve(entry.get().path()), size)) {
          var missing = first(room, entry.get().blocks().get(0, file.blocks()));
          room -= missing.cardinality();
          missing.andNot(file.resident());
          while (!missing.isEmpty()) {
            var batch = first(BATCH_BYTES / size, missing);
            file.read(batch);
            missing.andNot(batch);
            if (!throttle.afterReading((long) batch.cardinality() * size)) {
              return;
            }
          }
        }
      }
    }
  }

  private static BitSet first(long count, BitSet blocks) {
    var length = blocks.length();
    var end = count >= length ? length : 0;
    for (var taken = 0L; taken < count && end < length; taken++) {
      end = blocks.nextSetBit(end) + 1;
    }
    return blocks.get(0, end);
  }
}
