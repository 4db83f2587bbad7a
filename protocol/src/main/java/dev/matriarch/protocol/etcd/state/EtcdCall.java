package dev.matriarch.protocol.etcd.state;

/** The kinds of calls to etcd and to other members. At most one of each kind is in progress. */
public enum EtcdCall {
  READ,
  /** Obtains, renews or confirms this agent's lease. */
  LEASE,
  /** Writes this member's key. */
  ANNOUNCE,
  /** Acquires or releases the leader key. */
  LEAD,
  /** Applies a proposed change of the cluster record. */
  CHANGE,
  /** Deletes a finished switchover or failover request. */
  CLEAR_REQUEST,
  /** Queries the other members in a leader race. */
  ASK,
  /** Writes the failsafe key. */
  FAILSAFE_KEY,
  /** Asks the other members to extend the lease while etcd is unreachable. */
  FAILSAFE
}
