package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Optional;

/**
 * How a standby with the {@code replicatefrom} tag is doing.
 *
 * @param parent the member that it streams from, or is moving to; empty: the leader
 * @param brokenSince since when no WAL of the leader can arrive through the parent
 * @param returnAt after it had to leave its parent, when it may return
 */
public record Cascade(
    Optional<NodeId> parent, Optional<Duration> brokenSince, Optional<Duration> returnAt) {
  public static final Cascade NONE = direct(Optional.empty());

  public static Cascade direct(Optional<Duration> returnAt) {
    return new Cascade(Optional.empty(), Optional.empty(), returnAt);
  }

  public static Cascade behind(NodeId parent, Optional<Duration> brokenSince) {
    return new Cascade(Optional.of(parent), brokenSince, Optional.empty());
  }
}
