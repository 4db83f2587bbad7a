package dev.matriarch.protocol.status.server;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The space on the file system of one of PostgreSQL's directories, without root's reserve.
 *
 * @param volume {@code data}, {@code wal} or {@code tablespace OID}
 */
public record DiskSpace(String volume, long freeBytes, long sizeBytes) {
  /** A tenth of a very large disk is still plenty. */
  private static final long AMPLE_BYTES = 50L << 30;

  /** Rounded down by less than 2%, so that a member's status does not change with each write. */
  public DiskSpace rounded() {
    return new DiskSpace(volume, rounded(freeBytes), rounded(sizeBytes));
  }

  private static long rounded(long bytes) {
    return bytes - bytes % Math.max(1, Long.highestOneBit(bytes) >> 6);
  }

  /** Present if the volume is nearly full. */
  public Optional<Condition> warning() {
    return Optional.of(
            "is low on disk space: %d of %d MB are free on its %s volume"
                .formatted(freeBytes >> 20, sizeBytes >> 20, volume))
        .filter(_ -> freeBytes < Math.min(sizeBytes / 10, AMPLE_BYTES))
        .map(ConditionCode.DISK_LOW::of);
  }

  /** Names only the fullest volume, because several are usually on one file system. */
  public static Optional<Condition> shortage(List<DiskSpace> disks) {
    return disks.stream()
        .sorted(Comparator.comparingLong(DiskSpace::freeBytes))
        .flatMap(it -> it.warning().stream())
        .findFirst()
        .map(it -> it.advise("Enlarge it or free up space, but never delete files in pg_wal"));
  }
}
