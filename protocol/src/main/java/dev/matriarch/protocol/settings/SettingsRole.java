package dev.matriarch.protocol.settings;

import java.util.Locale;

/** A role for which PostgreSQL can have settings of its own. */
public enum SettingsRole {
  PRIMARY,
  REPLICA,
  STANDBY_LEADER;

  /** This role's variant of a key, such as {@code pg_hba_primary}. */
  public String key(String general) {
    return general + "_" + name().toLowerCase(Locale.ROOT);
  }
}
