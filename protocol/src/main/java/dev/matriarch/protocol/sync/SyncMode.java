package dev.matriarch.protocol.sync;

/** Whether commits wait for standbys, and for which. */
public enum SyncMode {
  /** Asynchronous replication. */
  OFF,
  /** Commits wait for each of the selected standbys ({@code FIRST}). */
  PRIORITY,
  /** Commits wait for a number of any of the eligible standbys ({@code ANY}). */
  QUORUM
}
