package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Operations that must not begin yet, because they have just failed or have to wait for others.
 *
 * @param followed the last upstream; following a different one does not wait
 */
@RecordBuilder
public record Retries(
    Map<Operation, Duration> notBefore,
    Optional<NodeId> followed,
    int failedCopies,
    int failedRecoveries)
    implements RetriesBuilder.With {
  public static final Retries NONE = new Retries(Map.of(), Optional.empty(), 0, 0);

  /** The operations that have to wait, for a standby that is to follow {@code upstream}. */
  public Set<Operation> waiting(Optional<NodeId> upstream, Duration now) {
    if (notBefore.isEmpty()) {
      return Set.of();
    }
    var waiting = EnumSet.noneOf(Operation.class);
    notBefore.forEach((operation, until) -> {
      if (now.compareTo(until) < 0
          && (operation != Operation.FOLLOW || followed.equals(upstream))) {
        waiting.add(operation);
      }
    });
    return Collections.unmodifiableSet(waiting);
  }

  public Retries delay(Operation operation, Duration until) {
    var all = new HashMap<>(notBefore);
    all.put(operation, until);
    return withNotBefore(Map.copyOf(all));
  }

  public Retries allow(Operation operation) {
    var all = new HashMap<>(notBefore);
    all.remove(operation);
    return withNotBefore(Map.copyOf(all));
  }

  public Retries following(NodeId upstream) {
    return withFollowed(Optional.of(upstream));
  }

  public Retries copyFailed() {
    return withFailedCopies(failedCopies + 1);
  }

  /** There is new data, another source, or an operator who asks for a copy. */
  public Retries allowCopy() {
    return withFailedCopies(0).allow(Operation.CLONE);
  }
}
