package dev.matriarch.protocol.node.state;

import dev.matriarch.protocol.model.NodeId;
import java.util.Optional;

/** What a leader does about a PostgreSQL that does not commit. */
public sealed interface WritePathVerdict {
  /** Why the leader steps down, or empty if it does not. */
  default Optional<String> reasonToLeave() {
    return this instanceof StepDown(_, var because, _) ? Optional.of(because) : Optional.empty();
  }

  /** No action is needed. */
  record Fine() implements WritePathVerdict {}

  /** Leave PostgreSQL alone for a few milliseconds, until the free disk space is measured. */
  record AwaitDiskCheck(String because) implements WritePathVerdict {}

  /** Remain the leader, and report the problem. */
  record RemainLeader(String because) implements WritePathVerdict {}

  /**
   * Stop PostgreSQL, and release the lease to {@code successor}.
   *
   * @param immediate use an immediate shutdown, because a clean one would hang
   */
  record StepDown(NodeId successor, String because, boolean immediate)
      implements WritePathVerdict {}

  /** Stop PostgreSQL, and start it again. */
  record Restart(String because) implements WritePathVerdict {}
}
