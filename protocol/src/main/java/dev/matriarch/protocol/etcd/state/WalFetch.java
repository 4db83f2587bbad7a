package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Whether this member, as a candidate, is fetching WAL from another. */
public sealed interface WalFetch {
  WalFetch NONE = new None();

  record None() implements WalFetch {}

  /** Without this WAL, the member could lose more commits than the mode permits. */
  record ForProof(ElectionOrders.Fetch order) implements WalFetch {}

  /**
   * The fetches of {@link RaceVerdict.Overtake}, which end as those of a forced failover do.
   *
   * @param stalled the members from which a fetch has made no progress
   */
  record Overtaking(Optional<Forced> current, Set<NodeId> stalled) implements WalFetch {
    public Overtaking {
      stalled = OrderedCopy.set(stalled);
    }
  }

  /** A forced failover waits for members that have answered without a WAL position. */
  record AwaitingPositions(Duration until) implements WalFetch {}

  /**
   * A forced failover fetches what it can.
   *
   * @param reached this member's last position behind the fence; empty before it is fenced
   * @param until when the fetch is given up, unless it has made progress
   */
  record Forced(ElectionOrders.Fetch order, Optional<Position> reached, Duration until)
      implements WalFetch {}

  /** A forced failover has completed or given up its fetch, or the operator has waived it. */
  record Finished() implements WalFetch {}
}
