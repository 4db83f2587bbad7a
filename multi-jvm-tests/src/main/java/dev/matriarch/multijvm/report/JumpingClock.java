package dev.matriarch.multijvm.report;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Corrects log timestamps for injected clock jumps.
 *
 * @param jumps in any order
 */
record JumpingClock(List<Jump> jumps) {
  /** How long a jump may take to reach a node's processes. */
  private static final Duration NOTICE = Duration.ofMillis(1500);

  /**
   * A period in which the clock was offset.
   *
   * @param from its start in true time, and {@code until} its end
   */
  record Jump(Instant from, Instant until, Duration offset) {
    boolean holds(Instant truth) {
      return !truth.isBefore(from) && !truth.isAfter(until.plus(NOTICE));
    }

    boolean holdsSurely(Instant truth) {
      return !truth.isBefore(from.plus(NOTICE)) && !truth.isAfter(until);
    }
  }

  JumpingClock {
    jumps = List.copyOf(jumps);
  }

  static JumpingClock right() {
    return new JumpingClock(List.of());
  }

  /**
   * The true time of a timestamp: the earliest interpretation that is not before the previous line.
   */
  Instant truth(Instant stamp, Instant before) {
    var straight =
        jumps.stream().noneMatch(it -> it.holdsSurely(stamp))
            ? Stream.of(stamp)
            : Stream.<Instant>empty();
    var shifted =
        jumps.stream()
            .flatMap(jump -> Optional.of(stamp.minus(jump.offset())).filter(jump::holds).stream());
    var found =
        Stream.concat(straight, shifted).filter(it -> !it.isBefore(before)).min(Instant::compareTo);
    return found.orElse(before.isAfter(stamp) ? before : stamp);
  }
}
