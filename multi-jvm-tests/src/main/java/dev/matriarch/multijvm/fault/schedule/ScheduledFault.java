package dev.matriarch.multijvm.fault.schedule;

import java.time.Duration;
import java.util.Locale;

/**
 * One planned fault of a round.
 *
 * @param target the target's role, which is resolved to a node at injection
 * @param begin the delay after the start of the round
 * @param hold how long it lasts
 * @param chance a random value for the remaining choices, such as which standby or process
 */
public record ScheduledFault(
    FaultKind kind, TargetRole target, Duration begin, Duration hold, long chance) {
  /** The target of a fault. */
  public enum TargetRole {
    PRIMARY,
    /** Any other node; a witness too, where that makes sense. */
    STANDBY,
    ALL;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  Duration end() {
    return begin.plus(hold);
  }

  @Override
  public String toString() {
    return "%s of %s, %s to %s s"
        .formatted(kind.option(), target.text(), seconds(begin), seconds(end()));
  }

  private static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f", time.toMillis() / 1e3);
  }
}
