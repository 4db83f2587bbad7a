package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Kind;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Inserts rows with keys that no other attempt has.
 *
 * @param timeout the query timeout of the driver; zero for none
 */
record Rows(AtomicLong keys, Duration timeout) implements Work {
  static final String INSERT =
      "INSERT INTO chaos_rows (id) VALUES (?) RETURNING %s".formatted(Stored.COLUMNS);

  Rows(AtomicLong keys) {
    this(keys, Duration.ZERO);
  }

  @Override
  public Request next() {
    var key = keys.incrementAndGet();
    return new Request(new Kind.Insert(key), Step.canceling(timeout, INSERT, Stored::of, key));
  }
}
