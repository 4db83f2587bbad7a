package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Dice;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Replaces random values with fixed ones: a delay between 1 and 3 ms is always 2 ms. */
final class LoadedDice extends Dice {
  private final Map<NodeId, Double> jitters;
  private long ids;

  /** Takes each node's election jitter, as a fraction of a rank step. */
  LoadedDice(Map<NodeId, Double> jitters) {
    super(0);
    this.jitters = Map.copyOf(jitters);
  }

  @Override
  public Dice stream(String name) {
    return this;
  }

  @Override
  public boolean hits(double probability) {
    return probability >= 0.5;
  }

  @Override
  public long between(long min, long max) {
    return min + (max - min) / 2;
  }

  @Override
  public Duration upTo(Duration max) {
    return max.dividedBy(2);
  }

  @Override
  public Duration jitter(NodeId node, Duration max) {
    return Duration.ofNanos((long) (max.toNanos() * jitters.getOrDefault(node, 0.5)));
  }

  @Override
  public long id() {
    return ++ids;
  }

  @Override
  public double of(double... choices) {
    return choices[choices.length / 2];
  }

  @Override
  public <T> T of(List<T> choices) {
    return choices.get(choices.size() / 2);
  }

  @Override
  public long exponential(long mean) {
    return mean;
  }
}
