package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.settings.DetectionSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reads the timeouts of failure detection, whose defaults and limits depend on each other. */
final class DetectionKeys {

  private DetectionKeys() {}

  static DetectionSettings read(DynamicValues root, Duration ttl, List<String> warnings) {
    var fenceTimeout =
        root.duration("fence_timeout", "the value of ttl", ElectionTiming.FENCE_TIMEOUT_MIN);
    var shorter = fenceTimeout.filter(it -> it.compareTo(ttl) < 0);
    var lease = shorter.orElse(ttl);
    var longest = lease.minus(ElectionTiming.LEASE_RESERVE).dividedBy(4);
    var heartbeat =
        root.duration("heartbeat", "a fifth of suspicion", ElectionTiming.HEARTBEAT_MIN);
    if (heartbeat.isPresent() && heartbeat.get().compareTo(longest) > 0) {
      warnings.add(
          ("heartbeat is %s, too long for %s %s, which must cover four heartbeats plus one"
                  + " second: %s is used instead")
              .formatted(
                  Quantity.shown(heartbeat.get()),
                  shorter.isPresent() ? "fence_timeout" : "ttl",
                  Quantity.shown(lease),
                  Quantity.shown(longest)));
      heartbeat = Optional.of(longest);
    }
    var least = heartbeat.map(it -> it.multipliedBy(3)).orElse(ElectionTiming.SUSPICION_MIN);
    var usual = DetectionSettings.DEFAULT.suspicion();
    var suspicion = root.duration("suspicion", usual.compareTo(least) >= 0 ? usual : least, least);
    var fifth = suspicion.dividedBy(5);
    return new DetectionSettings(
        heartbeat.orElse(fifth.compareTo(longest) <= 0 ? fifth : longest),
        suspicion,
        root.duration("primary_race_backoff", "10 s, or 0 with etcd", Duration.ZERO),
        fenceTimeout);
  }
}
