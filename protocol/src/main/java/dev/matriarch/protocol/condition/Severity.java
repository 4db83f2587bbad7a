package dev.matriarch.protocol.condition;

import java.util.Locale;

/** In ascending order. The names are part of the wire format. */
public enum Severity {
  /** For information only. */
  NOTE,
  /** The cluster works, but is degraded. */
  WARNING,
  /** Writes fail. */
  ALARM;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
