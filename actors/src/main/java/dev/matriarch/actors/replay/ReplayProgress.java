package dev.matriarch.actors.replay;

import java.util.Optional;

/**
 * How far a replay is.
 *
 * @param segment the one that is being replayed
 * @param fraction from 0 to 1; empty if the end is not known
 */
public record ReplayProgress(String segment, Optional<Double> fraction) {
  public String text() {
    return "replaying WAL segment " + segment;
  }
}
