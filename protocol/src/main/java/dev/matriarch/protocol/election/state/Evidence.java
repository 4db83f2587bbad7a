package dev.matriarch.protocol.election.state;

/**
 * What a member knows about the leader's host apart from heartbeats. It decides when an election
 * starts, never who may win, so it may be wrong without harm to safety. The constants are in the
 * order in which one replaces another.
 */
public enum Evidence {
  /** A dead host, a paused one or a network partition. */
  NO_ANSWER("host unreachable"),
  /** The primary accepts connections or sends WAL: only its agent is slow or restarting. */
  PRIMARY_ANSWERS("agent unresponsive, PostgreSQL reachable"),
  /** There is no primary whose sessions a longer wait could save. */
  NO_PRIMARY("agent unresponsive, primary not running"),
  /** Agent and PostgreSQL both refuse connections. */
  PROCESSES_GONE("agent and PostgreSQL not running");

  private final String text;

  Evidence(String text) {
    this.text = text;
  }

  /** For the log and the history. */
  public String text() {
    return text;
  }
}
