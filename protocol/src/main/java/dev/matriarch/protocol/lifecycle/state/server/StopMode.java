package dev.matriarch.protocol.lifecycle.state.server;

/** How PostgreSQL is stopped. */
public enum StopMode {
  /** An immediate shutdown. */
  IMMEDIATE,
  /** A fast shutdown, after {@code before_stop}. */
  FAST,
  /** A fast shutdown of a primary that cannot commit, which soon becomes an immediate one. */
  FAILING,
  /** As {@link #FAST}, but WAL senders that do not finish in time are ended. */
  DRAINING,
  /** As {@link #DRAINING}, and reports the shutdown checkpoint as soon as it is written. */
  HAND_OVER_ONCE_WRITTEN,
  /** As {@link #DRAINING}, and reports the shutdown checkpoint once all standbys have it. */
  HAND_OVER_ONCE_SENT
}
