package dev.matriarch.multijvm.bench.busy;

import java.util.Locale;

/** The high availability system that manages a cluster. */
public enum Product {
  MATRIARCH,
  PATRONI;

  /** The name on the command line. */
  public String option() {
    return name().toLowerCase(Locale.ROOT);
  }
}
