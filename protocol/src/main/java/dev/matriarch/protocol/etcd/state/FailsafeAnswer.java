package dev.matriarch.protocol.etcd.state;

/** The response to the failsafe request of a leader that cannot reach etcd. */
public enum FailsafeAnswer {
  /** This member will not campaign for the length of another lease. */
  ACCEPTED,
  /** This member is the leader itself, or is about to be. */
  LEADS,
  /** Failsafe mode is off. */
  OFF
}
