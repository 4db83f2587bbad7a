package dev.matriarch.protocol.lifecycle.state.request;

import java.util.List;

/** One step of a switchover. When a step fails, it and all earlier ones are undone, last first. */
public enum SwitchoverStep {
  /** Check that the successor is eligible, and wait briefly if it only lags. */
  CHECK_SUCCESSOR(Undo.NOTHING),
  /** Wait while the successor reads this server's hot data into its cache. */
  AWAIT_PREWARM(Undo.NOTHING),
  /**
   * Wait until a standby that has just returned is in the quorum. Otherwise the successor's first
   * commits would wait for the stopped primary until it had changed the set.
   */
  AWAIT_QUORUM(Undo.NOTHING),
  /** Checkpoint while clients still write, so that the shutdown is short. */
  CHECKPOINT(Undo.NOTHING),
  /** Have the other standbys follow the successor. */
  MOVE_STANDBYS(Undo.WITHDRAW_ORDER),
  /** Have the members pause PgBouncer. The hold ends with the switchover. */
  HOLD_CLIENTS(Undo.NOTHING),
  /** Stop PostgreSQL, and release the lease to the successor. */
  STEP_DOWN(Undo.WITHDRAW_ORDER),
  /** Without a leader, have this member elected even if commits are lost. */
  FORCE_ELECTION(Undo.NOTHING),
  /** Wait until a new leader runs as primary. */
  AWAIT_PRIMARY(Undo.NOTHING),
  /** The same, while another agent carries out the switchover. */
  AWAIT_OTHER_AGENT(Undo.NOTHING);

  public static final List<SwitchoverStep> ON_LEADER =
      List.of(
          AWAIT_PREWARM,
          CHECK_SUCCESSOR,
          AWAIT_QUORUM,
          CHECKPOINT,
          CHECK_SUCCESSOR,
          MOVE_STANDBYS,
          HOLD_CLIENTS,
          STEP_DOWN,
          AWAIT_PRIMARY);
  public static final List<SwitchoverStep> ON_STANDBY_LEADER =
      List.of(AWAIT_PREWARM, CHECK_SUCCESSOR, STEP_DOWN, AWAIT_PRIMARY);

  /** The leader leaves as in an automatic failover, because its primary cannot commit. */
  public static final List<SwitchoverStep> ON_FAILED_LEADER = List.of(AWAIT_PRIMARY);

  public static final List<SwitchoverStep> WITHOUT_LEADER = List.of(FORCE_ELECTION, AWAIT_PRIMARY);
  public static final List<SwitchoverStep> THROUGH_ETCD = List.of(AWAIT_OTHER_AGENT);

  /** What takes a step back. */
  public enum Undo {
    NOTHING,
    /** The standbys return to this leader, and its PostgreSQL continues or starts as primary. */
    WITHDRAW_ORDER
  }

  private final Undo undo;

  SwitchoverStep(Undo undo) {
    this.undo = undo;
  }

  public Undo undo() {
    return undo;
  }
}
