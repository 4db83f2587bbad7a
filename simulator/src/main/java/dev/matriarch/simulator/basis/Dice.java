package dev.matriarch.simulator.basis;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** The random numbers of a run; the same seed gives the same sequence. */
public class Dice {
  private final long seed;
  private final SplittableRandom random;
  private final Map<String, Dice> streams = new HashMap<>();

  public Dice(long seed) {
    this.seed = seed;
    random = new SplittableRandom(seed);
  }

  /**
   * The sequence with this name. It depends only on the seed and the name, so that a further draw
   * in one part of the simulation does not shift the numbers of another.
   */
  public Dice stream(String name) {
    var stream = streams.get(name);
    if (stream == null) {
      stream = new Dice(new SplittableRandom(seed).nextLong() ^ name.hashCode());
      streams.put(name, stream);
    }
    return stream;
  }

  public boolean hits(double probability) {
    return random.nextDouble() < probability;
  }

  /** A number from {@code min} to {@code max}, inclusive. */
  public long between(long min, long max) {
    return random.nextLong(min, max + 1);
  }

  public Duration upTo(Duration max) {
    return Duration.ofNanos(random.nextLong(max.toNanos()));
  }

  /** The random delay that {@code node} adds to its election timers. */
  public Duration jitter(NodeId node, Duration max) {
    return upTo(max);
  }

  /** A random ID that is unique in practice. */
  public long id() {
    return between(1, 1L << 40);
  }

  public double of(double... choices) {
    return choices[random.nextInt(choices.length)];
  }

  public <T> T of(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** An exponentially distributed delay with this mean. */
  public long exponential(long mean) {
    return (long) (-mean * Math.log(1 - random.nextDouble()));
  }
}
