package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.os.Choice;

/** The high availability system that manages a cluster. */
public enum Product implements Choice {
  MATRIARCH,
  PATRONI
}
