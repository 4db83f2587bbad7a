package dev.matriarch.actors.journal;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * How many voters this member can reach.
 *
 * @param heard including this member
 * @param needed the majority that a primary needs
 */
record Majority(long heard, int voters, int needed) {
  /** Empty if there is no cluster record yet, or if the cluster uses etcd. */
  static Optional<Majority> of(NodeState node) {
    return node.record()
        .filter(ClusterRecord::hasVoters)
        .map(record -> {
          // The leader knows sooner than the others, from the responses to its heartbeats.
          var reachableVoters =
              node.holdsLease() ? node.election().present().nodes() : node.members().all().keySet();
          var voters = record.voters();
          var heard =
              voters.stores().keySet().stream()
                  .filter(it -> it.equals(node.self()) || reachableVoters.contains(it))
                  .count();
          return new Majority(heard, voters.stores().size(), voters.majority());
        });
  }

  boolean isThere() {
    return heard >= needed;
  }

  /** Whether the loss of one more voter would stop the primary. */
  boolean isNarrow() {
    return heard == needed && voters > needed;
  }

  @Override
  public String toString() {
    return "%d of %d".formatted(heard, voters);
  }
}
