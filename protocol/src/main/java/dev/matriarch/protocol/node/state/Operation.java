package dev.matriarch.protocol.node.state;

import dev.matriarch.protocol.postgres.PgState;
import java.util.Optional;

/**
 * A piece of work on PostgreSQL, and what has to be known of it while it is under way. There is one
 * at a time.
 */
public enum Operation {
  /** Make a new database cluster and start it as primary. */
  INITIALISE(Wal.WRITTEN, PgState.INITIALIZING),

  /**
   * Have a program of the operator fill the directory of a new cluster, and recover that as far as
   * it is to go. Nobody can reach what runs there, and it counts as no data until it is started.
   */
  RESTORE(Wal.AS_IT_WAS, PgState.RUNNING_CUSTOM_BOOTSTRAP),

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
  JUDGE(Wal.AS_IT_WAS),

  REWIND(Wal.RECEIVED_ONCE_OPEN, PgState.CREATING_REPLICA),

  /** Cut a standby off from all WAL, and learn how much it has. */
  FENCE(Wal.AS_IT_WAS),

  /** Receive WAL from another fenced standby, up to a position. */
  FETCH(Wal.AS_IT_WAS),

  /** Write the number of the data's incarnation into the directory. */
  TAKE_INCARNATION(Wal.AS_IT_WAS),

  /** Write the settings into its files, and have the running server read them again. */
  CONFIGURE(Wal.AS_IT_WAS);

  /** What may happen to the local WAL while an operation is under way. */
  public enum Wal {
    /** No more than without it. */
    AS_IT_WAS,

    /** PostgreSQL receives some after the operation has asked whether it may. */
    RECEIVED_ONCE_OPEN,

    /** Some is received or made at any time. */
    FLOWS,

    /** PostgreSQL becomes a primary, and writes its own. */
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
      case INITIALISE -> "bootstrap";
      case RESTORE -> "custom bootstrap";
      case CLONE -> "replica creation";
      case START_PRIMARY -> "startup as primary";
      case START_STANDBY -> "startup as standby";
      case STOP -> "shutdown";
      case PROMOTE -> "promotion";
      case FOLLOW -> "upstream change";
      case CRASH_RECOVERY -> "crash recovery";
      case JUDGE -> "WAL comparison";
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

  /** How PostgreSQL's state is told meanwhile; empty: as it is. */
  public Optional<PgState> state() {
    return state;
  }

  public boolean makesPrimary() {
    return wal == Wal.WRITTEN;
  }

  /** Whether what was known of the data directory holds no more. */
  public boolean remakesData() {
    return this == CLONE || this == REWIND;
  }

  /**
   * Whether the server goes by the newest settings afterwards, as far as it can without a restart.
   */
  public boolean writesSettings() {
    return switch (this) {
      case INITIALISE, START_PRIMARY, START_STANDBY, FOLLOW, CONFIGURE -> true;
      default -> false;
    };
  }

  /** Whether the server process is the same afterwards. */
  public boolean keepsPostmaster() {
    return this == PROMOTE || this == FOLLOW || this == TAKE_INCARNATION || this == CONFIGURE;
  }
}
