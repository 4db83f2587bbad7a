package dev.matriarch.config.dynamic;

import java.util.Locale;

/**
 * The queues of pgBackRest's parallel WAL transfer. They are in {@code pg_wal}, so that they never
 * outlive the WAL that they describe. Backups and rewinds skip their prefix.
 */
public enum Spool {
  PUSH,
  GET;

  /**
   * For a prefetching {@code archive-get}. Its background process exits if the previous one takes
   * the lock first, and the command then waits for this timeout.
   */
  public static final String GET_TIMEOUT = "--archive-timeout=10";

  /** Relative to the data directory. */
  public String path() {
    return "pg_wal/pgsql_tmp." + name().toLowerCase(Locale.ROOT);
  }

  /** With the usual lock, a transfer would make the other one and the stanza commands fail. */
  public String options() {
    return "--archive-async --spool-path=\"$PWD/%1$s\" --lock-path=\"$PWD/%1$s\"".formatted(path());
  }

  /**
   * For a transfer that writes nothing here. pgBackRest looks for its stop file beside the lock.
   */
  public String bypassOptions() {
    return "--no-archive-async --lock-path=\"$PWD/%s\"".formatted(path());
  }
}
