package dev.matriarch.postgres.conf;

import java.util.Optional;
import java.util.function.Function;

/**
 * A pure function that is not computed again while its argument stays equal. Argument and result
 * must be immutable. Thread-safe, and never waits for another thread.
 */
final class LastResult<A, R> {
  private record Call<A, R>(A argument, R result) {}

  private final Function<A, R> function;
  private volatile Optional<Call<A, R>> last = Optional.empty();

  LastResult(Function<A, R> function) {
    this.function = function;
  }

  R of(A argument) {
    var call =
        last.filter(it -> it.argument().equals(argument))
            .orElseGet(() -> new Call<>(argument, function.apply(argument)));
    last = Optional.of(call);
    return call.result();
  }
}
