package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;

/** A circumstance of a case. The seed adds it to a percentage of the cases that are not aimed. */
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
  UNSYNCED_LOST(40),
  /** Commits wait for two of four standbys. */
  FIVE_MEMBERS(0),
  /** The third member is a witness. */
  WITNESS(0),
  /** The standby lacks acknowledged rows, and is catching up over a slow link. */
  LAGGING_STANDBY(0),
  /** The same for the member that is to be promoted. */
  LAGGING_CANDIDATE(0),
  /** No other host can connect to the standby that would otherwise be promoted. */
  UNREACHABLE_STANDBY(0),
  /** A copy of one standby runs beside it, and the other standby is down for the last commits. */
  COPIED_STANDBY(0),
  /** A standby was started by hand as a primary, on timeline 1, and has written WAL. */
  RAN_AS_PRIMARY(0),
  /** The cluster has {@code backup.repository}. */
  REPOSITORY(0),
  /** From before the last complete segment until the archive is checked. */
  REPOSITORY_FAILING(0),
  REPOSITORY_FULL(0),
  REPOSITORY_SLOW(0),
  /** More than {@code wal_keep_size} is not archived, and all members have run a checkpoint. */
  BACKLOG(0),
  /** Only the old primary has the backlog. In a failover it has diverged, and is rewound. */
  STANDBYS_LACK_BACKLOG(0),
  /** No other host can connect to the standby, so its WAL is copied through the agent port. */
  UNREACHABLE_SOURCE(0),
  /**
   * The victim loses its network at the step, and its power once it has archived a partial segment.
   */
  CUT_OFF_FIRST(0),
  /** The archive is also checked while the victim is dead. */
  RESTORE_BEFORE_RETURN(0);

  private final int percent;

  Condition(int percent) {
    this.percent = percent;
  }

  static Set<Condition> draw(SplittableRandom random) {
    var drawn = EnumSet.allOf(Condition.class);
    drawn.removeIf(it -> !it.isDrawn() || random.nextInt(100) >= it.percent);
    return drawn;
  }

  boolean isDrawn() {
    return percent > 0;
  }
}
