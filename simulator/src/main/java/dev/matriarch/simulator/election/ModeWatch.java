package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.basis.Violation;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks whether the invariant of a single primary applies. It does not in synchronous mode, where
 * a deposed primary may keep running until its lease ends, but can acknowledge nothing. After a
 * switch to asynchronous mode it applies again once all earlier leases have expired, unless the run
 * has primaries that do not stop.
 */
final class ModeWatch {
  private final ElectionWorld world;
  private final Map<ElectionHost, Long> deposedSinceUs = new HashMap<>();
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

  /** Clients of a deposed primary read stale rows, and take a canceled commit for a success. */
  void requireDeposedPrimariesToStop() {
    var newest = 0;
    for (var host : world.hosts()) {
      newest = Math.max(newest, host.postgres.isManagedPrimary() ? host.postgres.timeline() : 0);
    }
    var limitUs = world.setup.longTtlMs() * 1000 + world.setup.stopMaxUs();
    for (var host : world.hosts()) {
      if (host.postgres.isManagedPrimary()
          && host.postgres.timeline() < newest
          && !host.ignoresLeaseEnd()) {
        long sinceUs = deposedSinceUs.computeIfAbsent(host, _ -> world.time.nowUs());
        Violation.require(
            world.time.nowUs() - sinceUs <= limitUs,
            () -> host.id + " runs as primary beside its successor for longer than a lease");
      } else {
        deposedSinceUs.remove(host);
      }
    }
  }

  /** Whether synchronous mode was disabled, and its leases have expired. */
  boolean isSwitchedOff() {
    return everSynchronous && leasesDecide();
  }
}
