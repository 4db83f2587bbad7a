package dev.matriarch.protocol.callback;

import java.util.Locale;

/** The events that trigger a callback script; the names are Patroni's. */
public enum Hook {
  ON_START,
  ON_STOP,
  ON_RESTART,
  ON_RELOAD,
  ON_ROLE_CHANGE;

  /** The name in the configuration file, and in the script's first argument. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
