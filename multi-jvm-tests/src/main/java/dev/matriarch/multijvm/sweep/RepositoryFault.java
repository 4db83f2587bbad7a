package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;

/** How a repository misbehaves. */
enum RepositoryFault implements Choice {
  /** Every access blocks, as on a dead file server. */
  HANGING,
  /** Every access is denied. */
  FAILING,
  /** A history file can be written, but not a WAL segment. */
  FULL,
  /** Each {@code fsync} of the archiver takes seconds. */
  SLOW
}
