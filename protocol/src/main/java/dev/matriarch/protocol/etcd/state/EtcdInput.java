package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The inputs of the etcd protocol. {@code now} is the host's monotonic clock. */
public sealed interface EtcdInput {
  Duration now();

  record Tick(Duration now) implements EtcdInput {}

  /** Some key may have changed. */
  record WatchFired(Duration now) implements EtcdInput {}

  record KeysRead(Duration now, EtcdKeys keys) implements EtcdInput {}

  /**
   * A new lease was granted.
   *
   * @param asked the requested length
   */
  record Granted(Duration now, Duration asked, KeyLease lease) implements EtcdInput {}

  /**
   * The response to a renewal.
   *
   * @param sentAt when the request was sent; the lease counts from then
   * @param lease empty if it has expired
   */
  record Renewed(Duration now, Duration sentAt, Optional<KeyLease> lease) implements EtcdInput {}

  /** The answer to a {@link EtcdEffect.Confirm}. */
  record Confirmed(Duration now, EtcdKeys keys) implements EtcdInput {}

  /** The outcome of a write, or of a request for a lease that a full etcd has rejected. */
  record Written(Duration now, EtcdCall call, EtcdWrite.Outcome outcome) implements EtcdInput {}

  /** The responses to a {@link EtcdEffect.QueryMembers}, from the members that answered in time. */
  record Answered(Duration now, Map<NodeId, PeerAnswer> answers) implements EtcdInput {
    public Answered {
      answers = OrderedCopy.map(answers);
    }
  }

  /**
   * The result of a failsafe request.
   *
   * @param sentAt when the first request was sent
   * @param members those that have agreed to wait for another lease
   */
  record FailsafeAgreed(Duration now, Duration sentAt, Set<NodeId> members) implements EtcdInput {
    public FailsafeAgreed {
      members = OrderedCopy.set(members);
    }
  }

  /** This member has accepted a leader's failsafe request. */
  record FailsafeAccepted(Duration now) implements EtcdInput {}

  /** A call has failed without a result. */
  record CallFailed(Duration now, EtcdCall call, String reason) implements EtcdInput {}

  /** This member's status has changed. */
  record Announce(Duration now, MemberStatus status) implements EtcdInput {}

  record LocalChanged(Duration now, LocalPostgres local) implements EtcdInput {}

  /** A proposed change of the cluster record, which is answered with {@link EtcdEffect.Decided}. */
  record Propose(Duration now, long id, RecordChange change) implements EtcdInput {}

  /**
   * The local PostgreSQL has stopped, and the leader key should be released.
   *
   * @param upTo the end of its WAL, after a clean shutdown
   * @param reason why this member steps down, for the history
   */
  record GiveUp(
      Duration now, Optional<NodeId> successor, Optional<Position> upTo, Optional<String> reason)
      implements EtcdInput {}

  /**
   * The local PostgreSQL neither serves clients nor can be stopped, so the lease is left to expire.
   */
  record Resign(Duration now) implements EtcdInput {}

  /**
   * A request in the failover key was refused or has finished.
   *
   * @param modified the revision of that request
   */
  record FailoverRequestEnded(Duration now, long modified) implements EtcdInput {}

  /**
   * An operator makes this node the leader, and accepts that commits are lost.
   *
   * @param fetches whether the node first fetches the WAL of the members that answer
   */
  record Force(Duration now, boolean fetches) implements EtcdInput {}

  /** The result of a {@link EtcdEffect.CheckAgent}. */
  record AgentChecked(Duration now, NodeId member, boolean responded) implements EtcdInput {}
}
