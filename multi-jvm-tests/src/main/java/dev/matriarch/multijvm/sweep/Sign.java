package dev.matriarch.multijvm.sweep;

import java.util.regex.Pattern;

/** How a step shows on a member. */
sealed interface Sign {
  /** A new line in the log of the agent or of PostgreSQL. */
  record Logged(Pattern line) implements Sign {}

  /** A path in the data directory. */
  record Created(String path) implements Sign {}

  /** A path that the data directory no longer has. */
  record Removed(String path) implements Sign {}

  /** The signs without a parameter. */
  enum State implements Sign {
    /** The procedure has been set off. */
    BEGUN,
    /** The voter state contains a promise not to receive WAL. */
    FENCED,
    /** {@code pg_wal} has the history file of a new timeline. */
    HISTORY_FILE,
    /** A segment of a new timeline has its first bytes. */
    SEGMENT_BEGUN,
    /** The member's record counts the joiner's vote, and no longer that of its former host. */
    JOINER_VOTES,
    /** The member has acknowledged a row. */
    COMMITTED
  }

  static Sign logged(String regex) {
    return new Logged(Pattern.compile(regex));
  }
}
