package dev.matriarch.protocol.status;

/** A passing state that speaks against a member's promotion. All but {@link #CRASHED} bar it. */
public enum Hindrance {
  STOPPING("its agent or its PostgreSQL is stopping"),
  REBUILDING("its data directory is being cloned or rewound"),
  UNREADABLE("its data directory cannot be read"),
  UNKNOWN_POSITION("its WAL position is unknown"),
  CRASHED("its PostgreSQL has failed recently"),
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
