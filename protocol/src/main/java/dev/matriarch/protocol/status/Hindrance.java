package dev.matriarch.protocol.status;

/** A reason, other than its tags, why a member cannot become the leader at the moment. */
public enum Hindrance {
  STOPPING("its agent or its PostgreSQL is stopping"),
  REBUILDING("its data directory is being cloned or rewound"),
  UNREADABLE("its data directory cannot be read"),
  UNKNOWN_POSITION("its WAL position is unknown"),
  CRASHED("its PostgreSQL has failed recently, so it is temporarily excluded from elections"),
  MUTE("its voter state file cannot be used, so it does not vote");

  private final String text;

  Hindrance(String text) {
    this.text = text;
  }

  /** The description for operators. */
  public String text() {
    return text;
  }
}
