package dev.matriarch.simulator.mark;

import dev.matriarch.protocol.election.state.ElectionRole;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** How often each {@link Situation} was reached. */
public final class Marks {
  private final Map<Situation, Long> counts = new TreeMap<>(Comparator.comparing(Situation::name));
  private final SortedSet<String> moves = new TreeSet<>();
  private final Map<Feature, Integer> runs = new EnumMap<>(Feature.class);

  public void reached(Situation mark) {
    counts.merge(mark, 1L, Long::sum);
  }

  /** Records a transition between two election roles. */
  public void moved(ElectionRole from, ElectionRole to) {
    if (from.getClass() != to.getClass()) {
      moves.add(from.getClass().getSimpleName() + " --> " + to.getClass().getSimpleName());
    }
  }

  /** All role transitions that have occurred. */
  public SortedSet<String> moves() {
    return Collections.unmodifiableSortedSet(moves);
  }

  public long count(Situation mark) {
    return counts.getOrDefault(mark, 0L);
  }

  /** How many of the added runs have exercised the feature. */
  public int runsWith(Feature feature) {
    return runs.getOrDefault(feature, 0);
  }

  /** Adds the marks of one run. */
  public void add(Marks other) {
    Stream.of(Feature.values())
        .filter(it -> it.isIn(other))
        .forEach(it -> runs.merge(it, 1, Integer::sum));
    moves.addAll(other.moves);
    other.counts.forEach((mark, count) -> counts.merge(mark, count, Long::sum));
  }

  @Override
  public String toString() {
    return counts.toString();
  }
}
