package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;
import java.util.EnumSet;
import java.util.List;

/** What the cluster is doing when the power is cut. */
enum Procedure implements Choice {
  FAILOVER,
  SWITCHOVER,
  /** A former primary returns with WAL that its successor does not have. */
  REJOIN,
  /** A standby returns without its data directory. */
  CLONE,
  /** The leader's host dies in a pause, and an operator runs {@code failover --force}. */
  FORCED_FAILOVER,
  /** As {@link #REJOIN}, but so early that the synchronous set still names the joiner. */
  EARLY_REJOIN,
  /** The agents start beside a running server, and clone it. */
  ADOPTION,
  /** {@code reinit --delta} of a synchronous standby. */
  DELTA,
  /** {@code member replace} of a lost host, at another address. */
  REPLACEMENT,
  /** {@code restore --replace-data} on the leader. */
  CUTOVER;

  boolean changesPrimary() {
    return this == FAILOVER || this == SWITCHOVER || this == FORCED_FAILOVER;
  }

  boolean rewindsJoiner() {
    return this == REJOIN || this == EARLY_REJOIN;
  }

  boolean needsBackup() {
    return this == DELTA || this == CUTOVER;
  }

  List<Role> roles() {
    return changesPrimary()
        ? List.of(Role.OLD_PRIMARY, Role.NEW_PRIMARY, Role.STANDBY, Role.ALL)
        : List.of(Role.PRIMARY, Role.JOINER, Role.STANDBY, Role.ALL);
  }

  /** The steps at which each role is cut. A procedure without any has only aimed cases. */
  List<Step> steps() {
    var steps =
        switch (this) {
          case FAILOVER ->
              EnumSet.of(Step.PRIMARY_FAILED, Step.LEADER_LOST, Step.FENCED, Step.WAL_TRANSFER);
          case SWITCHOVER ->
              EnumSet.of(
                  Step.SHUTDOWN_REQUESTED,
                  Step.SHUTDOWN_CHECKPOINT,
                  Step.LEASE_RELEASED,
                  Step.OLD_PRIMARY_FOLLOWS);
          case REJOIN -> EnumSet.range(Step.CRASH_RECOVERY, Step.REWIND_ENDING);
          case CLONE -> EnumSet.range(Step.CLONE_STARTED, Step.CONTROL_FILE_COPIED);
          case FORCED_FAILOVER, EARLY_REJOIN, ADOPTION, DELTA, REPLACEMENT, CUTOVER ->
              EnumSet.noneOf(Step.class);
        };
    if (steps.isEmpty()) {
      return List.of();
    }
    steps.addAll(
        changesPrimary()
            ? EnumSet.range(Step.ELECTED, Step.FIRST_COMMIT)
            : EnumSet.range(Step.RECOVERY_STARTED, Step.SYNCHRONOUS));
    return List.copyOf(steps);
  }
}
