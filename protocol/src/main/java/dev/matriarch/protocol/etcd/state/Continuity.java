package dev.matriarch.protocol.etcd.state;

/** Whether a member's data still has the WAL that was confirmed under the member's name. */
public enum Continuity {
  /** It was cloned or restored, and has not caught up with a leader since. */
  RECREATED,

  /** It may have been restored by hand, for example while the agent was down. */
  UNKNOWN,

  /** The running agent has seen it catch up with a leader, and it has not gone back. */
  CAUGHT_UP
}
