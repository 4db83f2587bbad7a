package dev.matriarch.protocol.postgres;

import java.time.Duration;

/** Whether the primary can commit, according to test commits on a dedicated connection. */
public sealed interface WritePath {
  /** No test is running, or its result says nothing about commits. */
  record Unknown() implements WritePath {}

  /** A commit has succeeded, or the server is idle. */
  record Healthy() implements WritePath {}

  /**
   * Commits are failing.
   *
   * @param lasting for how long, counting only time in which the agent was running
   * @param because the last error; the text is stable while the cause is the same
   */
  record Failing(Fault fault, Duration lasting, String because) implements WritePath {}

  /** Why commits fail. */
  enum Fault {
    /** New connections get no response: the postmaster or a disk hangs. */
    SILENT,

    /** A commit does not return: the disk of the WAL hangs. */
    HANGING,

    /** A shutdown was requested outside the agent, and the server rejects connections. */
    ENDING,

    /** There is no space (SQLSTATE 53100). */
    FULL,

    /** The disk or the server fails (SQLSTATE classes 58 and XX). */
    BROKEN
  }

  /** What a leader does about a disk that is full. */
  enum OnDiskFull {
    /** Step down in favor of a member with free disk space. */
    HAND_OVER,

    /** Remain the leader, and wait for an operator to free space. */
    STAY
  }
}
