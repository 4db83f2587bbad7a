package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;

/** What clients write during a procedure. Except when idle, one of them commits small rows. */
enum Load implements Choice {
  IDLE,
  COMMITS,
  /** Long inserts, whose WAL is flushed in whole pages and so ends inside a record. */
  BULK,
  /** Records of 9 MB. */
  HUGE_RECORDS,
  /** A transaction with 100 subtransactions is open during a checkpoint. */
  SUBTRANSACTIONS,
  /** The standbys' WAL ends with a segment, inside a huge record. Only before a failover. */
  SPLIT_RECORD
}
