package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;

/** Whether the cluster of a sweep has {@code backup.repository}, and how that behaves. */
public enum RepositoryState implements Choice {
  NONE,
  /** The leader removes the WAL that a dead host needs, before that returns. */
  WORKING,
  /** Every access blocks for the whole of each case. */
  HANGING
}
