package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Incarnation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the standbys that replay WAL of a primary's own timeline. Each record is linked to the one
 * before, so such a standby has all earlier WAL too.
 *
 * <p>A position alone proves nothing: a diverged standby reports the end of its own WAL, and may
 * even stream and flush this timeline. But its replay cannot advance.
 *
 * <p>For example, timeline 8 begins at 500, and {@code onTimeline} is 520. In two observations b
 * has replayed up to 510 and then 530, so it is proven. The standby c reports 600 both times, which
 * is the end of its diverged WAL on timeline 7. It is not proven, even after the primary has passed
 * 600.
 *
 * @param onTimeline a flush position of this primary, which therefore lies beyond the fork
 * @param replayed the replay positions of the standbys that stream this timeline
 */
public record ReplayProof(Lsn onTimeline, Map<Incarnation, Lsn> replayed) {
  /** Reads one observation of {@code pg_stat_replication}. */
  public static ReplayProof of(Lsn onTimeline, List<InstanceStatus.WalSender> senders) {
    var replayed = new HashMap<Incarnation, Lsn>();
    for (var sender : senders) {
      var sent = sender.sent().orElse(Lsn.ZERO);
      var flushed = sender.flushed().orElse(Lsn.ZERO);
      var position = sender.replayed().filter(it -> it.compareTo(sent) <= 0);
      if (position.isPresent()
          && sent.compareTo(onTimeline) >= 0
          && flushed.compareTo(onTimeline) >= 0) {
        // The WAL sender of a broken connection may remain beside its replacement.
        IncarnationName.parse(sender.applicationName())
            .ifPresent(it ->
                replayed.merge(
                    it, position.get(), (one, other) -> one.compareTo(other) > 0 ? one : other));
      }
    }
    return new ReplayProof(onTimeline, Map.copyOf(replayed));
  }

  /** The standbys whose replay has advanced on this timeline since the earlier observation. */
  public Set<Incarnation> provenSince(ReplayProof earlier) {
    var proven = new HashSet<Incarnation>();
    replayed.forEach((standby, position) -> {
      if (position.compareTo(onTimeline) >= 0
          && position.compareTo(earlier.replayed.getOrDefault(standby, position)) > 0) {
        proven.add(standby);
      }
    });
    return proven;
  }
}
