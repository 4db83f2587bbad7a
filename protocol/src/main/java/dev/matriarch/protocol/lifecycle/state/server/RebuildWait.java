package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.status.server.Progress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * A rewind or clone that waits until the synchronous set no longer counts on the local data. It is
 * remembered after its end, so that the next attempt at the same repair does not wait anew.
 *
 * @param timeline the leader's timeline; the wait starts over under another leader
 * @param began when the wait began, perhaps behind other members
 * @param since when {@code synchronous_catchup_timeout} began to run
 * @param progressAt when another standby last made progress
 * @param seen the positions that the other standbys last reported
 * @param reason for operators; present only if the last decision was to wait
 */
public record RebuildWait(
    int timeline,
    Duration began,
    Duration since,
    Duration progressAt,
    Map<NodeId, Progress> seen,
    Optional<String> reason) {

  public RebuildWait {
    seen = OrderedCopy.map(seen);
  }

  public RebuildWait because(Optional<String> why) {
    return new RebuildWait(timeline, began, since, progressAt, seen, why);
  }
}
