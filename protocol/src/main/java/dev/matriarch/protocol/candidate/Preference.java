package dev.matriarch.protocol.candidate;

/** Why one candidate goes before another. An earlier constant outweighs all later ones. */
public enum Preference {
  /** A primary that fails all logins, or that no host can reach, serves no client. */
  ACCEPTS_CLIENTS("it accepts connections"),
  /** Also keeps a leader that has stepped down from winning again with its additional WAL. */
  NO_RECENT_FAILURE("its PostgreSQL has not failed recently"),
  /** The loss of a slot cannot be repaired. */
  LOGICAL_SLOTS("it would keep more logical slots"),
  VIRTUAL_IP("it can hold the virtual IP"),
  SOFTWARE("it has the software that the databases use"),
  ARCHIVE("it can archive WAL"),
  REPLAY("it has less WAL to replay");

  private final String text;

  Preference(String text) {
    this.text = text;
  }

  /** What speaks for the preferred member, for operators. */
  public String text() {
    return text;
  }
}
