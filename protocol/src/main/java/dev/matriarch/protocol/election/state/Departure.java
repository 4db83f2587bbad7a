package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How the last leadership ended. No election rule depends on it.
 *
 * @param released whether the leader released its lease; otherwise it is considered lost
 * @param because the reason that it gave, or the evidence of its loss
 * @param successor the member that the leader or an operator has named
 */
public record Departure(boolean released, Optional<String> because, Optional<NodeId> successor) {
  /** The reason of a switchover; stored in the history. */
  public static final String REQUESTED = "an operator asked for it";

  /** The reason of a leader whose agent shuts down; stored in the history. */
  public static final String STOPPING = "the agent is stopping";

  /** Without a named successor. */
  public Departure(boolean released, Optional<String> because) {
    this(released, because, Optional.empty());
  }

  /** Whether nothing has failed. With etcd, Patroni gives no reason. */
  public boolean isPlanned() {
    return released
        && because.stream().allMatch(it -> Stream.of(REQUESTED, STOPPING).anyMatch(it::startsWith));
  }
}
