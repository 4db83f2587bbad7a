package dev.matriarch.backup.replay;

import java.util.Optional;

/**
 * How far a replay is.
 *
 * @param segment the one that is being replayed
 * @param estimate the percentage and the remaining time; empty if the end is not known
 */
public record ReplayProgress(String segment, Optional<String> estimate) {
  public String text() {
    return "replaying WAL segment " + segment + estimate.map(": "::concat).orElse("");
  }
}
