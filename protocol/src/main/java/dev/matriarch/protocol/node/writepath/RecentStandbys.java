package dev.matriarch.protocol.node.writepath;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * The standbys that were streaming when the local primary was last up. They are remembered for a
 * second, because a standby may report its broken stream before this agent notices the crash.
 *
 * @param lastSeen on the host's monotonic clock
 */
public record RecentStandbys(Map<NodeId, Duration> lastSeen) {
  public static final RecentStandbys NONE = new RecentStandbys(Map.of());

  private static final Duration MISSED_WITHIN = Duration.ofSeconds(1);

  public RecentStandbys {
    lastSeen = OrderedCopy.map(lastSeen);
  }

  /**
   * Returns the state after another observation.
   *
   * @param streaming the standbys that are streaming now
   * @param up whether the local primary is known to be running
   */
  public RecentStandbys after(Set<NodeId> streaming, boolean up, Duration now) {
    if (!up || streaming.isEmpty()) {
      return this;
    }
    var next = new LinkedHashMap<>(lastSeen);
    streaming.forEach(it -> next.put(it, now));
    next.values().removeIf(it -> now.minus(it).compareTo(MISSED_WITHIN) > 0);
    return new RecentStandbys(next);
  }

  public Set<NodeId> nodes() {
    return lastSeen.keySet();
  }
}
