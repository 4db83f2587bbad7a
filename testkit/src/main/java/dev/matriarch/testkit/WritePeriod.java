package dev.matriarch.testkit;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The writes that one node acknowledged on one timeline. A response may be delayed, so the node is
 * known to have been writable only from the earliest response to the latest request.
 */
public record WritePeriod<W extends ClientAttempt>(String node, int timeline, List<W> writes) {
  /** The write that was acknowledged first. */
  public W first() {
    return Collections.min(writes, Comparator.comparingLong(ClientAttempt::completed));
  }

  /** The write that was sent last. */
  public W last() {
    return Collections.max(writes, Comparator.comparingLong(ClientAttempt::invoked));
  }
}
