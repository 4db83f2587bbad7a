package dev.matriarch.protocol.store.state;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreLease;
import dev.matriarch.protocol.store.key.StoreWrite;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What happens to a node. {@code now} is the host's monotonic clock. */
public sealed interface StoreInput {
  Duration now();

  record Tick(Duration now) implements StoreInput {}

  /** Some key may have changed. */
  record Rang(Duration now) implements StoreInput {}

  record HasRead(Duration now, StoreKeys keys) implements StoreInput {}

  /**
   * There is a new lease.
   *
   * @param asked the length that was asked for
   */
  record Granted(Duration now, Duration asked, StoreLease lease) implements StoreInput {}

  /**
   * The store has answered a renewal.
   *
   * @param sentAt when it was asked: the lease counts from then
   * @param lease empty: it is gone
   */
  record Renewed(Duration now, Duration sentAt, Optional<StoreLease> lease) implements StoreInput {}

  /** The answer to a {@link StoreEffect.Confirm}. */
  record Confirmed(Duration now, StoreKeys keys) implements StoreInput {}

  /** The outcome of a write, or of a request for a lease that a full store has rejected. */
  record Written(Duration now, StoreCall call, StoreWrite.Outcome outcome) implements StoreInput {}

  /**
   * Other members have said how far they are.
   *
   * @param answers of those that answered in time
   */
  record Answered(Duration now, Map<NodeId, PeerAnswer> answers) implements StoreInput {
    public Answered {
      answers = OrderedCopy.map(answers);
    }
  }

  /**
   * Members have agreed to wait for another lease of this leader.
   *
   * @param sentAt when the first was asked
   * @param members all that have agreed
   */
  record Agreed(Duration now, Duration sentAt, Set<NodeId> members) implements StoreInput {
    public Agreed {
      members = OrderedCopy.set(members);
    }
  }

  /** A leader goes on without the store, and this node has agreed to that. */
  record HeardLeader(Duration now) implements StoreInput {}

  /** Nobody answered a call that reads or leases. */
  record Silent(Duration now, StoreCall call, String reason) implements StoreInput {}

  /** What this member says of itself. */
  record Announce(Duration now, MemberStatus status) implements StoreInput {}

  record LocalChanged(Duration now, LocalPostgres local) implements StoreInput {}

  /** Somebody wants the record changed; the outcome is a {@link StoreEffect.Decided}. */
  record Propose(Duration now, long id, RecordChange change) implements StoreInput {}

  /**
   * The own PostgreSQL has stopped, and the lease shall go.
   *
   * @param upTo the end of its WAL, after an orderly shutdown; absent: not known
   */
  record GiveUp(Duration now, Optional<NodeId> successor, Optional<Position> upTo)
      implements StoreInput {}

  /** The own PostgreSQL can neither serve nor be ended: the lease runs out. */
  record Resign(Duration now) implements StoreInput {}

  /**
   * An operator's wish for another leader was refused, or is over.
   *
   * @param modified the revision of the store that has the wish
   */
  record WishEnded(Duration now, long modified) implements StoreInput {}

  /** An operator makes this node the leader, and accepts that commits are lost. */
  record Force(Duration now) implements StoreInput {}
}
