package dev.matriarch.protocol.lifecycle.state.commit;

import dev.matriarch.protocol.postgres.WalDiskState;
import dev.matriarch.protocol.postgres.WalSpace;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * The free space for WAL. It is measured periodically, and at once when PostgreSQL has exited,
 * because a disk that has just filled may be the cause.
 *
 * @param downSince since when PostgreSQL has been down or unobserved
 * @param beganWhileDown whether the last measurement began while PostgreSQL was down or unobserved
 * @param measuredWhileDown whether a measurement that began then has ended
 */
@RecordBuilder
public record DiskWatch(
    Optional<WalSpace> space,
    boolean measuring,
    Duration nextAt,
    Optional<Duration> downSince,
    boolean beganWhileDown,
    boolean measuredWhileDown)
    implements DiskWatchBuilder.With {
  static final DiskWatch UNMEASURED =
      new DiskWatch(Optional.empty(), false, Duration.ZERO, Optional.empty(), false, false);

  private static final Duration MEASURE_EVERY = Duration.ofSeconds(2);

  /** A measurement takes less than this, unless the disk hangs. */
  private static final Duration MEASURED_WITHIN = Duration.ofMillis(200);

  /** The result is {@link #measuring} if a measurement is in progress or has to begin. */
  public DiskWatch after(boolean down, Duration now) {
    var since = down ? downSince.or(() -> Optional.of(now)) : Optional.<Duration>empty();
    var measured = measuredWhileDown && down;
    return !measuring && (now.compareTo(nextAt) >= 0 || (down && !measured))
        ? new DiskWatch(space, true, now.plus(MEASURE_EVERY), since, down, measured)
        : with().downSince(since).measuredWhileDown(measured).build();
  }

  public DiskWatch measured(Optional<WalSpace> found) {
    return with().space(found).measuring(false).measuredWhileDown(beganWhileDown).build();
  }

  /** As last measured. A disk that does not answer in time counts as unchanged. */
  public WalDiskState room(Duration now) {
    if (space.filter(WalSpace::isFull).isPresent()) {
      return WalDiskState.FULL;
    }
    var pending =
        downSince.filter(it -> !measuredWhileDown && now.minus(it).compareTo(MEASURED_WITHIN) < 0);
    return pending.isPresent() ? WalDiskState.UNKNOWN : WalDiskState.AVAILABLE;
  }

  public boolean hasAmpleSpace() {
    return space.filter(WalSpace::hasAmpleSpace).isPresent();
  }
}
