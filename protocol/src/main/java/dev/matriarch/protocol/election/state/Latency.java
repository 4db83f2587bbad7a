package dev.matriarch.protocol.election.state;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * How slow disks and links have proved to be.
 *
 * @param rounds the most recent rounds since the last heartbeat, oldest first
 * @param allowance the extra time that late messages have shown to be necessary
 * @param grownAt when {@code allowance} last grew
 * @param saveTime the duration of the last save of the voter state, or of the current one if that
 *     has already taken longer
 */
public record Latency(List<Round> rounds, Duration allowance, Duration grownAt, Duration saveTime) {
  public static final Latency NONE =
      new Latency(List.of(), Duration.ZERO, Duration.ZERO, Duration.ZERO);

  private static final int ROUNDS_MAX = 32;

  /** What the number of a round counts. */
  public enum Kind {
    PRE_VOTE,
    TERM
  }

  /** A round that this member started, or first heard of, at {@code beganAt}. */
  public record Round(Kind kind, long number, Duration beganAt) {}

  public Latency began(Kind kind, long number, Duration now) {
    var more = new ArrayList<>(rounds);
    more.add(new Round(kind, number, now));
    if (more.size() > ROUNDS_MAX) {
      more.removeFirst();
    }
    return new Latency(List.copyOf(more), allowance, grownAt, saveTime);
  }

  public Optional<Duration> beganAt(Kind kind, long number) {
    return rounds.stream()
        .filter(it -> it.kind() == kind && it.number() == number)
        .findFirst()
        .map(Round::beganAt);
  }
}
