package dev.matriarch.multijvm.bench.throughput;

import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/**
 * Counts reads by tenths of a second. Moments are those of {@link System#nanoTime}. Thread-safe.
 */
final class Rates {
  static final long SECOND = 1_000_000_000;
  private static final long TICK = SECOND / 10;

  private final Map<Long, Integer> counts = new ConcurrentHashMap<>();

  void add(long moment, int reads) {
    counts.merge(moment / TICK, reads, Integer::sum);
  }

  long count(long from, long nanos) {
    return LongStream.range(from / TICK, (from + nanos) / TICK)
        .map(it -> counts.getOrDefault(it, 0))
        .sum();
  }

  double perSecond(long from, long nanos) {
    return (double) count(from, nanos) * SECOND / nanos;
  }

  /** The median rate of half seconds. A mean would let a short stall lower the target. */
  double median(long from, long nanos) {
    var rates =
        LongStream.iterate(from, it -> it < from + nanos, it -> it + SECOND / 2)
            .mapToDouble(it -> perSecond(it, SECOND / 2))
            .sorted()
            .toArray();
    return rates[rates.length / 2];
  }

  /** The first moment at which a rate is reached, and then kept over one and over three seconds. */
  OptionalLong reached(double rate, long from, long until) {
    return LongStream.iterate(from, it -> it + 3 * SECOND <= until, it -> it + TICK)
        .filter(start ->
            LongStream.of(TICK, SECOND, 3 * SECOND).allMatch(it -> perSecond(start, it) >= rate))
        .findFirst();
  }
}
