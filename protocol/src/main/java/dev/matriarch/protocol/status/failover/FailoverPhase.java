package dev.matriarch.protocol.status.failover;

import java.util.Locale;

/** The phases of a failover, in order. Their names are released in metrics and JSON. */
public enum FailoverPhase {
  /**
   * The old leader's shutdown of PostgreSQL until it releases the lease, on its own clock. Absent
   * if it did not step down.
   */
  STOPPED,
  /**
   * Detection: from the last contact with the old leader, or the release of its lease, until it
   * counts as lost.
   */
  SUSPECTED,
  /** The pre-vote before the ballot that won; absent where none was needed. */
  CANVASSED,
  /**
   * The remaining time before the winning ballot: waiting for the old lease to expire in
   * asynchronous mode, waiting for better candidates, and failed rounds.
   */
  WAITED,
  /** Until a majority has promised, which in synchronous mode includes fencing their servers. */
  FENCED,
  /** A majority has stored the record that names the new leader. */
  CHOSEN,
  /** PostgreSQL takes writes on the new timeline. */
  PROMOTED,
  /** The first replica streams from it. */
  ATTACHED;

  /** As shown in logs, metrics and JSON. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
