package dev.matriarch.simulator.basis;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** All chance of a world; the same seed throws the same. */
public class Dice {
  private final SplittableRandom random;

  public Dice(long seed) {
    random = new SplittableRandom(seed);
  }

  public boolean hits(double probability) {
    return random.nextDouble() < probability;
  }

  /** From {@code min} to {@code max}, both possible. */
  public long between(long min, long max) {
    return random.nextLong(min, max + 1);
  }

  public Duration upTo(Duration max) {
    return Duration.ofNanos(random.nextLong(max.toNanos()));
  }

  /** By how much {@code node} lets others go first. */
  public Duration jitter(NodeId node, Duration max) {
    return upTo(max);
  }

  /** A number that nobody else has. */
  public long id() {
    return between(1, 1L << 40);
  }

  public double of(double... choices) {
    return choices[random.nextInt(choices.length)];
  }

  public <T> T of(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A waiting time with this mean, memoryless. */
  public long exponential(long mean) {
    return (long) (-mean * Math.log(1 - random.nextDouble()));
  }
}
