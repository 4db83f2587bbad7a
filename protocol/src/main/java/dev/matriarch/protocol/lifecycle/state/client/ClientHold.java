package dev.matriarch.protocol.lifecycle.state.client;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.Hold;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The leader's attempt to have all members pause PgBouncer.
 *
 * @param until the end of the stage; see {@link Stage}
 * @param attempt counted from 1
 * @param transactions the oldest ones at the start of the last attempt, described for the operator
 * @param skipped the members whose PgBouncer is not paused although the stage is {@code HELD}
 */
public record ClientHold(
    Cause cause,
    Stage stage,
    long number,
    Duration until,
    int attempt,
    List<String> transactions,
    List<NodeId> skipped) {
  /** The request that needs the hold, and ends it. */
  public enum Cause {
    SWITCHOVER,
    RESTART,
    UPGRADE,
    AGENT_STOP
  }

  public enum Stage {
    /** A checkpoint shortens the shutdown; it is waited for at most until the end. */
    CHECKPOINT,
    /** The members prepare, at least until the end. */
    ANNOUNCED,
    /** The members pause; the attempt fails at the end. */
    PAUSING,
    HELD
  }

  public ClientHold in(Stage next, Duration end) {
    return new ClientHold(cause, next, number, end, attempt, transactions, skipped);
  }

  public ClientHold nextAttempt(Duration at) {
    return new ClientHold(
        cause, Stage.ANNOUNCED, number + 1, at, attempt + 1, transactions, skipped);
  }

  public ClientHold heldWithout(List<NodeId> members) {
    return new ClientHold(cause, Stage.HELD, number, until, attempt, transactions, members);
  }

  public ClientHold with(Cause other) {
    return new ClientHold(other, stage, number, until, attempt, transactions, skipped);
  }

  public ClientHold with(List<String> oldest) {
    return new ClientHold(cause, stage, number, until, attempt, oldest, skipped);
  }

  /** What the members are told. */
  public Optional<Hold> published(Optional<Long> extraMs) {
    return Optional.of(new Hold(number, stage != Stage.ANNOUNCED, extraMs))
        .filter(_ -> stage != Stage.CHECKPOINT);
  }
}
