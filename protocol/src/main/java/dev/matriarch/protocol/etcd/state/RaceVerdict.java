package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.election.state.ElectionOrders;
import java.time.Duration;
import java.util.List;

/** What a member does while the leader key is vacant. {@code because} is shown to operators. */
public sealed interface RaceVerdict {
  /** Acquire the leader key. */
  record Campaign(String because) implements RaceVerdict {}

  /**
   * Do not campaign now, and check again soon.
   *
   * @param diverged whether the cause is that this member's WAL has diverged from the cluster's
   *     history
   */
  record Defer(String because, boolean diverged) implements RaceVerdict {
    public Defer(String because) {
      this(because, false);
    }
  }

  record Wait(Duration until, String because) implements RaceVerdict {}

  /** Read the keys, because the known ones are too old for a decision. */
  record Read(Duration recheckAt) implements RaceVerdict {}

  /** Get missing WAL from another member, and check again. */
  record Fetch(ElectionOrders.Fetch order) implements RaceVerdict {}

  /**
   * Fetch what can be fetched, and then campaign. The members with this WAL have not taken the key
   * in time, and its loss is permitted.
   */
  record Overtake(List<ElectionOrders.Fetch> orders, Campaign then) implements RaceVerdict {}

  /** Query the other members' WAL positions. */
  record Ask() implements RaceVerdict {}
}
