package dev.matriarch.protocol.sync;

import java.util.Locale;

/** The values of {@code synchronous_cross_site}. */
public enum CrossSite {
  ANY,
  LOCAL_ONLY,
  PREFER_LOCAL,
  BALANCED,
  PREFER_REMOTE,
  REMOTE_ONLY;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Whether each commit goes to two sites while standbys on another site are available. */
  public boolean spansSites() {
    return switch (this) {
      case ANY, LOCAL_ONLY, PREFER_LOCAL -> false;
      case BALANCED, PREFER_REMOTE, REMOTE_ONLY -> true;
    };
  }
}
