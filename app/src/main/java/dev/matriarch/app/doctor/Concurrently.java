package dev.matriarch.app.doctor;

import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Gatherers;

/** Runs network checks side by side, so that their timeouts do not add up. */
final class Concurrently {
  private static final int AT_MOST = 32;

  private Concurrently() {}

  static <T, R> List<R> map(Collection<T> inputs, Function<T, R> check) {
    return inputs.stream().gather(Gatherers.mapConcurrent(AT_MOST, check)).toList();
  }
}
