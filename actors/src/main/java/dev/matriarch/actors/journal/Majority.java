package dev.matriarch.actors.journal;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * How many of the voters are heard here.
 *
 * @param heard this one included
 * @param needed for a primary to run
 */
record Majority(long heard, int voters, int needed) {
  /** Empty: there is no record yet, or nobody votes. */
  static Optional<Majority> of(NodeState node) {
    return node.record()
        .filter(ClusterRecord::isElected)
        .map(record -> {
          // A leader is answered with each heartbeat, and knows sooner than others.
          var present =
              node.holdsLease() ? node.election().present().nodes() : node.members().all().keySet();
          var voters = record.voters();
          var heard =
              voters.stores().keySet().stream()
                  .filter(it -> it.equals(node.self()) || present.contains(it))
                  .count();
          return new Majority(heard, voters.stores().size(), voters.majority());
        });
  }

  boolean isThere() {
    return heard >= needed;
  }

  /** The next that stops or is lost takes the primary with it. */
  boolean isNarrow() {
    return heard == needed && voters > needed;
  }

  @Override
  public String toString() {
    return "%d of %d".formatted(heard, voters);
  }
}
