package dev.matriarch.protocol.status.server;

/** What clients get from the local server, where the agent's own session does not show it. */
public enum Service {
  AS_OBSERVED,

  /** No new connection can be used. */
  FAILING,

  /** It serves clients, but its status is missing: it is busy, or has just been reloaded. */
  RUNNING,

  /** As {@link #RUNNING}, and it was streaming from a leader that is still reachable. */
  STREAMING
}
