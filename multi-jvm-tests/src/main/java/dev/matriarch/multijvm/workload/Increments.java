package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Value;

/** Increments the counter. */
record Increments() implements Work {
  private static final String INCREMENT =
      "UPDATE chaos_counter SET count = count + 1 RETURNING count, %s".formatted(Tables.TIMELINE);

  @Override
  public Request next() {
    return new Request(
        new Kind.Increment(),
        Step.of(INCREMENT, row -> new Value.Held(row.getLong(1), row.getInt(2))));
  }
}
