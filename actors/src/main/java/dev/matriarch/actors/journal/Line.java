package dev.matriarch.actors.journal;

import org.slf4j.event.Level;

/** One line of the log. */
record Line(Level level, String text) {
  static Line info(String text) {
    return new Line(Level.INFO, text);
  }

  static Line warning(String text) {
    return new Line(Level.WARN, text);
  }
}
