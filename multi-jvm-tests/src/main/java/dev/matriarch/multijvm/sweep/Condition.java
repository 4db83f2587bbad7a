package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;

/** A circumstance that the seed adds to some of the cases. */
enum Condition implements Choice {
  /** The lease is in etcd. */
  ETCD(25),
  /** All members archive to one directory, and restore from it. */
  ARCHIVE(35),
  /** Each member receives 100 Mbit/s. */
  SLOW_LINK(50),
  /** The standby replays a few megabytes per second. */
  SLOW_REPLAY(25),
  /** A tag of the standby. */
  NOFAILOVER(20),
  /** A tag of the standby. */
  CLONEFROM(25),
  /** A tag of the member that is expected to be promoted. */
  FAILOVER_PRIORITY(30),
  /** All members have a checkpoint just before the current segment. */
  CHECKPOINT(70),
  /** A failover begins with a killed postmaster instead of a power loss. */
  POSTMASTER_KILLED(40),
  /** A power loss drops the pages that were not synced, including those of the voter state. */
  UNSYNCED_LOST(40);

  private final int percent;

  Condition(int percent) {
    this.percent = percent;
  }

  static Set<Condition> draw(SplittableRandom random) {
    var drawn = EnumSet.allOf(Condition.class);
    drawn.removeIf(it -> random.nextInt(100) >= it.percent);
    return drawn;
  }
}
