package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.os.Choice;

/** What happens while the applications write. */
enum Event implements Choice {
  DEAD_LEADER,
  DEAD_STANDBY,
  SWITCHOVER,
  /** With one application, so that the others take no CPU time from the cluster. */
  SWITCHOVER_ALONE;

  boolean isPlanned() {
    return this == SWITCHOVER || this == SWITCHOVER_ALONE;
  }
}
