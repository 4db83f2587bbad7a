package dev.matriarch.multijvm.report.picture;

import java.util.EnumSet;
import java.util.Set;

/** What a span shows, which decides its colour. */
public enum SpanStyle {
  PRIMARY("primary", "#2f6db3"),
  SYNCHRONOUS("synchronous standby", "#5aa469"),
  REPLICA("replica", "#a9d2ae"),
  WITNESS("witness", "#d5e3ea"),
  /** PostgreSQL starts, is copied or rewound, or waits for a leader. */
  BUSY("not ready", "#ead9a0"),
  DOWN("down", "#d9d9d9"),
  /** It does not answer. */
  SILENT("no answer", "#f3dcd6"),
  FAULT("fault", "#c8443c"),
  /** An operator's command, which is no fault. */
  COMMAND("command", "#8a63a8"),
  /** A violated invariant, drawn as a line across all lanes. */
  VIOLATION("violation", "#000000");

  /** The styles that fill a lane; the others are drawn as bars. */
  static final Set<SpanStyle> ROLES = EnumSet.range(PRIMARY, SILENT);

  private final String title;
  private final String colour;

  SpanStyle(String title, String colour) {
    this.title = title;
    this.colour = colour;
  }

  String title() {
    return title;
  }

  String colour() {
    return colour;
  }
}
