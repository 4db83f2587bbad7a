package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Collection;

/**
 * Tracks whether the invariant of a single primary applies. It does not in synchronous mode, where
 * a deposed primary may keep running but can acknowledge nothing. After a switch to asynchronous
 * mode it applies again once all earlier leases have expired, unless the run has primaries that do
 * not stop.
 */
final class ModeWatch {
  private final ElectionWorld world;
  private boolean everSynchronous;
  private long asynchronousSinceUs;

  ModeWatch(ElectionWorld world) {
    this.world = world;
  }

  /** Updates the mode from the records that a winner may still adopt. */
  void adoptable(Collection<ClusterRecord> records) {
    var synchronous = records.stream().anyMatch(it -> it.sync().isPresent());
    everSynchronous |= synchronous;
    if (synchronous) {
      asynchronousSinceUs = -1;
    } else if (asynchronousSinceUs < 0) {
      asynchronousSinceUs = world.time.nowUs();
    }
  }

  boolean leasesDecide() {
    var lastLeaseUs = 2 * world.setup.longTtlMs() * 1000 + world.setup.stopMaxUs();
    return !everSynchronous
        || (world.setup.stubborn() == 0
            && asynchronousSinceUs >= 0
            && world.time.nowUs() - asynchronousSinceUs > lastLeaseUs);
  }

  /** Whether synchronous mode was disabled, and its leases have expired. */
  boolean isSwitchedOff() {
    return everSynchronous && leasesDecide();
  }
}
