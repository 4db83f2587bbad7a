package dev.matriarch.protocol.sync;

import java.util.Optional;

/**
 * Relates the size of a cluster to {@code synchronous_node_count}. After the loss of the leader and
 * of as many standbys as confirm a commit, no survivor is known to have all commits.
 *
 * @param members including the witnesses
 */
public record FailureTolerance(int members, int witnesses) {
  /** The lowest count with which as many members may fail at once as the quorum allows. */
  public int nodeCount() {
    return Math.max(1, Math.min((members - 1) / 2, standbys()));
  }

  /** What to tell an operator whose count does not fit this size. */
  public Optional<String> advice(SyncPolicy policy) {
    var count = policy.nodeCount();
    if (policy.mode() == SyncMode.OFF || count == nodeCount()) {
      return Optional.empty();
    }
    var command = "run: matriarch edit-config -s synchronous_node_count=" + nodeCount();
    if (count < nodeCount()) {
      return Optional.of(
          "With synchronous_node_count %d, the cluster may have no primary after %d of its %d members fail at once. To survive %d failures, %s"
              .formatted(count, count + 1, members, nodeCount(), command));
    }
    return Optional.of(
            "With synchronous_node_count %d, each commit waits for every standby. To wait only for the fastest, %s"
                .formatted(count, command))
        .filter(_ -> count >= standbys() && standbys() > nodeCount());
  }

  private int standbys() {
    return members - witnesses - 1;
  }
}
