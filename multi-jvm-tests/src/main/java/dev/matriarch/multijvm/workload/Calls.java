package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Kind;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Inserts rows through a procedure that commits. Only such a commit is subject to {@code
 * statement_timeout}.
 */
record Calls(AtomicLong keys, Duration timeout) implements Work {
  static final String PROCEDURE =
      """
      CREATE PROCEDURE chaos_insert(key bigint, INOUT timeline integer, INOUT lsn numeric)
      LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO chaos_rows (id) VALUES (key) RETURNING %s INTO timeline, lsn;
        COMMIT;
      END $$\
      """
          .formatted(Stored.COLUMNS);

  @Override
  public Request next() {
    var key = keys.incrementAndGet();
    return new Request(
        new Kind.Insert(key),
        connection -> {
          Step.execute(connection, Duration.ZERO, "SET statement_timeout = " + timeout.toMillis());
          return Step.of("CALL chaos_insert(?, NULL, NULL)", Stored::of, key).take(connection);
        });
  }
}
