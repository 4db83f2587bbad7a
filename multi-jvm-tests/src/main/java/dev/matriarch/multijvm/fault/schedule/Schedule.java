package dev.matriarch.multijvm.fault.schedule;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/**
 * Rounds of faults, generated from a seed. A round depends only on the seed, the kinds, the overlap
 * and its number, so it can be replayed without the earlier ones.
 *
 * <p>The first fault of each round comes from a shuffled list of the kinds, so every kind is used
 * before any repeats.
 */
public final class Schedule {
  /** Out of ten rounds, how many have a single fault although more are allowed. */
  private static final int ALONE_OF_TEN = 6;

  /** Further faults begin within this time after the first, and while it lasts. */
  private static final Duration LATEST = Duration.ofSeconds(6);

  /**
   * The faults between two recoveries of the cluster.
   *
   * @param number counted from 1
   * @param faults the faults in order of their start
   */
  public record Round(int number, List<ScheduledFault> faults) {
    public Round {
      faults = List.copyOf(faults);
    }

    @Override
    public String toString() {
      return "round %d: %s"
          .formatted(
              number,
              faults.stream().map(ScheduledFault::toString).collect(Collectors.joining("; ")));
    }
  }

  private final long seed;
  private final List<FaultKind> kinds;
  private final int overlap;

  /**
   * Creates a schedule.
   *
   * @param kinds the kinds to choose from, in any order
   * @param overlap the maximum number of faults in a round
   */
  public Schedule(long seed, Collection<FaultKind> kinds, int overlap) {
    if (kinds.isEmpty() || overlap < 1) {
      throw new IllegalArgumentException("no faults to draw");
    }
    this.seed = seed;
    this.kinds = kinds.stream().distinct().sorted().toList();
    this.overlap = overlap;
  }

  /** A round, counted from 1. */
  public Round round(int number) {
    var random = random(number);
    var first = strike(leader(number), Duration.ZERO, random);
    var strikes = new ArrayList<>(List.of(first));
    var companions = kinds.stream().filter(it -> !it.isAlone()).toList();
    if (!first.kind().isAlone() && !companions.isEmpty()) {
      for (var more = companions(random); more > 0; more--) {
        var latest = Math.min(LATEST.toMillis(), first.hold().toMillis());
        var begin = Duration.ofMillis(random.nextLong(latest + 1));
        strikes.add(strike(companions.get(random.nextInt(companions.size())), begin, random));
      }
    }
    strikes.sort(Comparator.comparing(ScheduledFault::begin));
    return new Round(number, strikes);
  }

  private int companions(Random random) {
    return overlap == 1 || random.nextInt(10) < ALONE_OF_TEN ? 0 : 1 + random.nextInt(overlap - 1);
  }

  private FaultKind leader(int number) {
    var pack = new ArrayList<>(kinds);
    Collections.shuffle(pack, random(-1 - (number - 1) / kinds.size()));
    return pack.get((number - 1) % kinds.size());
  }

  private static ScheduledFault strike(FaultKind kind, Duration begin, Random random) {
    var targetRole =
        switch (kind.aim()) {
          case ANY ->
              random.nextBoolean()
                  ? ScheduledFault.TargetRole.PRIMARY
                  : ScheduledFault.TargetRole.STANDBY;
          case PRIMARY -> ScheduledFault.TargetRole.PRIMARY;
          case STANDBY -> ScheduledFault.TargetRole.STANDBY;
          case ALL -> ScheduledFault.TargetRole.ALL;
        };
    var range = kind.longest().minus(kind.shortest()).toMillis();
    var hold = kind.shortest().plusMillis(random.nextLong(range + 1));
    return new ScheduledFault(kind, targetRole, begin, hold, random.nextLong());
  }

  /** Hashes the seed first, because adjacent seeds of {@link Random} give similar first values. */
  private Random random(int stream) {
    var mixed = (seed + stream * 0x9E3779B97F4A7C15L) * 0xBF58476D1CE4E5B9L;
    return new Random(mixed ^ (mixed >>> 31));
  }
}
