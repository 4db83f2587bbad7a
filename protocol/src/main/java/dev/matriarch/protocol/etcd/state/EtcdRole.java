package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.HistoryEntry;
import java.time.Duration;
import java.util.Optional;

/** This member's role in the etcd protocol. */
public sealed interface EtcdRole {
  /**
   * Neither the leader nor a candidate.
   *
   * @param diverged see {@link RaceVerdict.Defer}
   */
  record Following(boolean diverged) implements EtcdRole {}

  /** Querying the other members before campaigning. */
  record Asking() implements EtcdRole {}

  /** Waiting for the transaction that acquires the leader key. */
  record Acquiring(Tenure tenure) implements EtcdRole {}

  /**
   * The leader, until its lease expires.
   *
   * @param until the end of the lease on the host's clock; zero before the first confirmed renewal
   * @param renewal a renewal that awaits confirmation
   * @param retake present while the leader key is rewritten, because it was lost or the lease has
   *     changed
   */
  record Leading(Tenure tenure, Duration until, Optional<Renewal> renewal, Optional<Tenure> retake)
      implements EtcdRole {
    public boolean isLive(Duration now) {
      return now.compareTo(until) < 0;
    }
  }

  /**
   * Deleting the leader key, after PostgreSQL has stopped.
   *
   * @param successor the next leader; absent for the best candidate
   * @param upTo the end of the WAL, if known
   * @param reason why this member steps down
   * @param sent whether the transaction is in flight
   */
  record Releasing(
      Optional<NodeId> successor, Optional<Position> upTo, Optional<String> reason, boolean sent)
      implements EtcdRole {}

  /**
   * Writing a manual failover to this member into the failover key, so that the others defer to it.
   */
  record Forcing() implements EtcdRole {}

  /**
   * One period of leadership.
   *
   * @param created the create revision of the leader key, or 0 if not known yet
   * @param lease the ID of the leader key's lease
   * @param timeline the timeline on which PostgreSQL is or will be the primary
   * @param begun the history entry, if this leader starts a timeline by a promotion
   */
  record Tenure(long created, long lease, int timeline, Optional<HistoryEntry> begun) {
    public Tenure since(long revision) {
      return new Tenure(revision, lease, timeline, begun);
    }

    public Tenure under(long newLease) {
      return new Tenure(created, newLease, timeline, begun);
    }
  }

  /**
   * A renewal that etcd has answered, and that a write in the same Raft term has yet to confirm.
   *
   * @param until the end of the lease once confirmed
   * @param raftTerm etcd's Raft term in the response
   */
  record Renewal(Duration until, long raftTerm) {}
}
