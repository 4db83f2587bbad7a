package dev.matriarch.protocol.postgres;

/** Whether the disk of the WAL has room for one more segment. */
public enum WalDiskState {
  /**
   * PostgreSQL has just exited, possibly because the disk is full; a measurement is in progress.
   */
  UNKNOWN,
  AVAILABLE,
  FULL,
  /** There is space now, but the disk was full at some time since PostgreSQL exited. */
  FREED
}
