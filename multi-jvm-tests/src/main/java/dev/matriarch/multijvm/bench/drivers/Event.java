package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.os.Choice;

/** What happens while the applications write. */
enum Event implements Choice {
  DEAD_STANDBY,
  /** The leader's agent is killed, and started again. */
  AGENT_RESTART,
  SWITCHOVER,
  DEAD_LEADER,
  /** The applications have run since before the change, and its reload of HAProxy. */
  DEAD_LEADER_AFTER_MEMBER_CHANGE
}
