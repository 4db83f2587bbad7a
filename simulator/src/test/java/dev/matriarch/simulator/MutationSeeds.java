package dev.matriarch.simulator;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/**
 * The seeds that last detected each disabled rule. They only save time: if a change of the rules or
 * the model has made one miss, the search starts again from seed 0. {@code -Dseeds.update} stores
 * what it finds.
 */
final class MutationSeeds {
  static final int SEARCHED = Integer.getInteger("seeds.searched", 2_000);

  private static final Path FILE = Path.of("src/test/resources/mutation-seeds.txt");

  private final SortedMap<String, Long> seeds = new TreeMap<>();

  MutationSeeds() throws IOException {
    for (var line : Files.readAllLines(FILE)) {
      var words = line.split(" ", 2);
      seeds.put(words[0], Long.valueOf(words[1]));
    }
  }

  OptionalLong find(String rule, LongPredicate detects) throws IOException {
    var known = seeds.get(rule);
    if (known != null && detects.test(known)) {
      return OptionalLong.of(known);
    }
    var found = lowest(detects);
    if (found.isPresent() && System.getProperty("seeds.update") != null) {
      seeds.put(rule, found.getAsLong());
      Files.write(
          FILE, seeds.entrySet().stream().map(it -> it.getKey() + " " + it.getValue()).toList());
    } else if (found.isPresent()) {
      IO.println(
          "%s now needs seed %d; store it with -Dseeds.update".formatted(rule, found.getAsLong()));
    }
    return found;
  }

  /** The CPUs take the seeds in order, so the result does not depend on their number. */
  private static OptionalLong lowest(LongPredicate detects) {
    var next = new AtomicLong();
    var lowest = new AtomicLong(SEARCHED);
    IntStream.range(0, Runtime.getRuntime().availableProcessors())
        .parallel()
        .forEach(_ -> {
          for (var seed = next.getAndIncrement();
              seed < lowest.get();
              seed = next.getAndIncrement()) {
            if (detects.test(seed)) {
              lowest.accumulateAndGet(seed, Math::min);
            }
          }
        });
    return lowest.get() < SEARCHED ? OptionalLong.of(lowest.get()) : OptionalLong.empty();
  }
}
