package dev.matriarch.protocol.status;

/** Why a member says that it could not lead at the moment, beside its tags. */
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

  /** For people. */
  public String text() {
    return text;
  }
}
