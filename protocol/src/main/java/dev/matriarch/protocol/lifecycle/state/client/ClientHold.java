package dev.matriarch.protocol.lifecycle.state.client;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.pooler.Hold;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The leader's attempt to have all members pause PgBouncer.
 *
 * @param until the end of the stage; see {@link Stage}
 * @param attempt counted from 1
 * @param skipped the members whose PgBouncer is not paused although the stage is {@code HELD}
 */
public record ClientHold(
    Stage stage, long number, Duration until, int attempt, List<NodeId> skipped) {
  public enum Stage {
    /** The members prepare, at least until the end. */
    ANNOUNCED,
    /** The members pause; the attempt fails at the end. */
    PAUSING,
    HELD
  }

  public ClientHold in(Stage next, Duration end) {
    return new ClientHold(next, number, end, attempt, skipped);
  }

  public ClientHold nextAttempt(Duration at) {
    return new ClientHold(Stage.ANNOUNCED, number + 1, at, attempt + 1, skipped);
  }

  public ClientHold heldWithout(List<NodeId> members) {
    return new ClientHold(Stage.HELD, number, until, attempt, members);
  }

  /** What the members are told. */
  public Hold published(Optional<Long> extraMs) {
    return new Hold(number, stage != Stage.ANNOUNCED, extraMs);
  }
}
