package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Operation;

/** Generates one client's requests. */
interface Work {
  Request next();

  /** Called with the outcome of each request. */
  default void done(Operation operation) {}
}
