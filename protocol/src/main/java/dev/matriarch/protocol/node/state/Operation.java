package dev.matriarch.protocol.node.state;

import dev.matriarch.protocol.postgres.PgState;
import java.util.Optional;

/**
 * An operation on PostgreSQL, and its effect on the WAL and the reported state. Only one runs at a
 * time.
 */
public enum Operation {
  /** Make a new database cluster and start it as primary. */
  INITDB(Wal.WRITTEN, PgState.INITIALIZING),

  /**
   * Run the custom bootstrap method, and recover its data up to the target. No client can connect
   * meanwhile, and the directory counts as empty until it is started as primary.
   */
  CUSTOM_BOOTSTRAP(Wal.AS_IT_WAS, PgState.RUNNING_CUSTOM_BOOTSTRAP),

  /** Copy another member's data. */
  CLONE(Wal.RECEIVED_ONCE_OPEN, PgState.CREATING_REPLICA),

  START_PRIMARY(Wal.WRITTEN, PgState.STARTING),
  START_STANDBY(Wal.RECEIVED_ONCE_OPEN, PgState.STARTING),
  STOP(Wal.AS_IT_WAS, PgState.STOPPING),
  PROMOTE(Wal.WRITTEN),

  /** Point the running standby to another upstream. */
  FOLLOW(Wal.FLOWS),

  /** Replay the WAL of an unclean shutdown in single-user mode. */
  CRASH_RECOVERY(Wal.FLOWS),

  /** Compare the local WAL with the leader's. */
  COMPARE_WAL(Wal.AS_IT_WAS),

  REWIND(Wal.RECEIVED_ONCE_OPEN, PgState.CREATING_REPLICA),

  /** Cut a standby off from all WAL, and learn how much it has. */
  FENCE(Wal.AS_IT_WAS),

  /** Receive WAL from another fenced standby, up to a position. */
  FETCH(Wal.AS_IT_WAS),

  /** Write a new ID (the incarnation number) into the data directory. */
  TAKE_INCARNATION(Wal.AS_IT_WAS),

  /** Write the configuration files, and reload them. */
  CONFIGURE(Wal.AS_IT_WAS);

  /** What may happen to the local WAL while an operation is under way. */
  public enum Wal {
    /** The operation does not change whether PostgreSQL is fenced. */
    AS_IT_WAS,

    /** PostgreSQL receives WAL only if the node machine allows the operation to set an upstream. */
    RECEIVED_ONCE_OPEN,

    /** WAL may be received or generated at any time. */
    FLOWS,

    /** PostgreSQL becomes a primary, and writes its own WAL. */
    WRITTEN
  }

  private final Wal wal;
  private final Optional<PgState> state;

  Operation(Wal wal) {
    this.wal = wal;
    state = Optional.empty();
  }

  Operation(Wal wal, PgState state) {
    this.wal = wal;
    this.state = Optional.of(state);
  }

  /** What it is called in the log and in messages. */
  public String noun() {
    return switch (this) {
      case INITDB -> "bootstrap";
      case CUSTOM_BOOTSTRAP -> "custom bootstrap";
      case CLONE -> "replica creation";
      case START_PRIMARY -> "startup as primary";
      case START_STANDBY -> "startup as standby";
      case STOP -> "shutdown";
      case PROMOTE -> "promotion";
      case FOLLOW -> "upstream change";
      case CRASH_RECOVERY -> "crash recovery";
      case COMPARE_WAL -> "WAL comparison";
      case REWIND -> "pg_rewind";
      case FENCE -> "fencing";
      case FETCH -> "WAL transfer";
      case TAKE_INCARNATION -> "data directory ID assignment";
      case CONFIGURE -> "configuration reload";
    };
  }

  public Wal wal() {
    return wal;
  }

  /** The state to report during the operation; empty to report the observed state. */
  public Optional<PgState> state() {
    return state;
  }

  public boolean makesPrimary() {
    return wal == Wal.WRITTEN;
  }

  /** Whether the operation replaces or rewinds the data, which invalidates earlier observations. */
  public boolean rebuildsData() {
    return this == CLONE || this == REWIND;
  }

  /** Whether the operation applies the latest settings, except those that need a restart. */
  public boolean writesSettings() {
    return switch (this) {
      case INITDB, START_PRIMARY, START_STANDBY, FOLLOW, CONFIGURE -> true;
      default -> false;
    };
  }

  /** Whether the WAL still reaches a position that was known before the operation. */
  public boolean keepsPosition() {
    return switch (this) {
      case PROMOTE, FOLLOW, COMPARE_WAL, TAKE_INCARNATION, CONFIGURE -> true;
      case INITDB,
          CUSTOM_BOOTSTRAP,
          CLONE,
          START_PRIMARY,
          START_STANDBY,
          STOP,
          CRASH_RECOVERY,
          REWIND,
          FENCE,
          FETCH ->
          false;
    };
  }

  /** Whether the server process is the same afterwards. */
  public boolean keepsPostmaster() {
    return this == PROMOTE || this == FOLLOW || this == TAKE_INCARNATION || this == CONFIGURE;
  }
}
