package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;

/** A moment of a procedure at which the power is cut. */
enum Step implements Choice {
  PRIMARY_FAILED(Role.OLD_PRIMARY, Sign.State.BEGUN),
  LEADER_LOST(Role.ALL, "lost the leader|stepped down|an election has started|is the new leader"),
  SHUTDOWN_REQUESTED(Role.OLD_PRIMARY, "received fast shutdown request"),
  SHUTDOWN_CHECKPOINT(Role.OLD_PRIMARY, "checkpoint starting: shutdown"),
  LEASE_RELEASED(Role.OLD_PRIMARY, "releasing the leader lease|no longer the leader"),
  FENCED(Role.ALL, Sign.State.FENCED),
  WAL_TRANSFER(Role.ALL, "fetching missing WAL"),
  ELECTED(Role.NEW_PRIMARY, "this member is the new leader"),
  PROMOTION_REQUESTED(Role.NEW_PRIMARY, "received promote request"),
  TIMELINE_SELECTED(Role.NEW_PRIMARY, "selected new timeline ID"),
  HISTORY_WRITTEN(Role.NEW_PRIMARY, Sign.State.HISTORY_FILE),
  PROMOTED(Role.NEW_PRIMARY, "ready to accept connections"),
  HISTORY_RECEIVED(Role.STANDBY, Sign.State.HISTORY_FILE),
  FIRST_BYTES(Role.STANDBY, Sign.State.SEGMENT_BEGUN),
  FIRST_COMMIT(Role.NEW_PRIMARY, Sign.State.COMMITTED),
  OLD_PRIMARY_FOLLOWS(Role.OLD_PRIMARY, Sign.State.SEGMENT_BEGUN),
  AGENT_STARTED(Role.JOINER, Sign.State.BEGUN),
  /** In single-user mode, or as a standby if the agent does not know the leader yet. */
  CRASH_RECOVERY(Role.JOINER, "running crash recovery|automatic recovery in progress"),
  CRASH_RECOVERED(Role.JOINER, "crash recovery completed|startup as standby completed"),
  REWIND_STARTED(Role.JOINER, "running pg_rewind"),
  REWIND_COPYING(Role.JOINER, Sign.State.HISTORY_FILE),
  REWIND_ENDING(Role.JOINER, new Sign.Created("backup_label")),
  CLONE_STARTED(Role.JOINER, "creating a replica of"),
  CLONE_COPYING(Role.JOINER, new Sign.Created("base/1")),
  CONTROL_FILE_COPIED(Role.JOINER, new Sign.Created("global/pg_control")),
  RECOVERY_STARTED(Role.JOINER, "entering standby mode"),
  CONSISTENT(Role.JOINER, "consistent recovery state reached"),
  STREAMING(Role.JOINER, "started streaming WAL"),
  SYNCHRONOUS(Role.PRIMARY, "\"synchronous_standby_names\" changed to .*,"),
  ADOPTED(Role.PRIMARY, "this member is the leader"),
  /** pgBackRest removes the control file first, and restores it last. */
  OVERWRITING(Role.JOINER, new Sign.Removed("global/pg_control")),
  VOTE_GRANTED(Role.STANDBY, Sign.State.JOINER_VOTES),
  /** The cluster is paused, and its primary has stopped. */
  REPLACING(Role.PRIMARY, "replacing the data directory");

  private final Role shownBy;

  @SuppressWarnings("ImmutableEnumChecker") // All signs are immutable.
  private final Sign sign;

  Step(Role shownBy, String line) {
    this(shownBy, Sign.logged(line));
  }

  Step(Role shownBy, Sign sign) {
    this.shownBy = shownBy;
    this.sign = sign;
  }

  /** Where to look for the sign; {@link Role#ALL} means on any member. */
  Role shownBy() {
    return shownBy;
  }

  Sign sign() {
    return sign;
  }
}
