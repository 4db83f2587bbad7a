package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A member's state for failsafe mode.
 *
 * @param written the member lists that this leader has sent to the failsafe key; several if it is
 *     unknown which write was applied
 * @param lease how long the others wait after they last saw this leader, according to the status
 *     key
 * @param until the end of the last lease that the members granted, or zero
 * @param heardAt when this member last accepted a failsafe request
 */
public record FailsafeState(
    List<Map<NodeId, String>> written, Duration lease, Duration until, Optional<Duration> heardAt) {
  public static final FailsafeState NONE =
      new FailsafeState(List.of(), Duration.ZERO, Duration.ZERO, Optional.empty());

  public FailsafeState {
    written = written.stream().map(OrderedCopy::map).toList();
  }

  /** The state of a member that is not the leader. */
  public FailsafeState following() {
    return written.isEmpty() ? this : new FailsafeState(List.of(), lease, until, heardAt);
  }

  public FailsafeState writing(Map<NodeId, String> members) {
    var all = new ArrayList<>(written);
    all.add(members);
    return new FailsafeState(all, lease, until, heardAt);
  }

  /** The last write has succeeded, so no earlier one can be applied anymore. */
  public FailsafeState wrote() {
    return new FailsafeState(
        written.subList(Math.max(0, written.size() - 1), written.size()), lease, until, heardAt);
  }

  /** Every member that one of these writes may have listed. */
  public Map<NodeId, String> members() {
    var all = new HashMap<NodeId, String>();
    written.forEach(all::putAll);
    return all;
  }

  public FailsafeState withLease(Duration told) {
    return told.equals(lease) ? this : new FailsafeState(written, told, until, heardAt);
  }

  public FailsafeState grantedUntil(Duration end) {
    return new FailsafeState(written, lease, end, heardAt);
  }

  public FailsafeState heard(Duration at) {
    return new FailsafeState(written, lease, until, Optional.of(at));
  }
}
