package dev.matriarch.simulator.explore;

import java.util.List;
import java.util.Map;

/**
 * The result of an exploration.
 *
 * @param complete whether all states were visited; false after a violation
 * @param states the number of distinct states
 * @param transitions the number of steps between them
 * @param depth the number of steps to the farthest state
 * @param trace the shortest path to a violation, one line per action, or empty
 */
public record Outcome(
    boolean complete,
    int states,
    long transitions,
    int depth,
    Map<Sight, Long> sights,
    List<String> trace) {
  public Outcome {
    sights = Map.copyOf(sights);
    trace = List.copyOf(trace);
  }
}
