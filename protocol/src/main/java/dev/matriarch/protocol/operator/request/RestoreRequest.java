package dev.matriarch.protocol.operator.request;

import java.util.List;

/** One step of {@code matriarch restore}. The agent that receives it carries it out. */
public sealed interface RestoreRequest extends OperatorRequest {

  /** Has the local primary archive all of its WAL, with a commit at the end. */
  record Archive() implements RestoreRequest {}

  /**
   * Begins to restore beside the data directory.
   *
   * @param isConfirmed the data is replaced as soon as the target is reached
   * @param stopsAtHole the operator accepts the loss of all WAL after a missing segment
   * @param allowsDamage the operator accepts a backup with invalid page checksums
   */
  record Begin(
      RestoreTarget target,
      boolean isConfirmed,
      boolean ignoresUnreachable,
      boolean stopsAtHole,
      boolean allowsDamage)
      implements RestoreRequest {}

  /** Describes this member's restore. */
  record Status() implements RestoreRequest {}

  /**
   * Makes the restored data the cluster's.
   *
   * @param directory of the restore that the operator has seen
   */
  record Confirm(String directory, boolean ignoresUnreachable) implements RestoreRequest {}

  /** Ends the restore, and deletes its directories. */
  record Abort() implements RestoreRequest {}

  /** Lists the data directories that restores have replaced on this member. */
  record Replaced() implements RestoreRequest {}

  /** Deletes those of them that the operator has named. */
  record Finish(List<String> directories) implements RestoreRequest {
    public Finish {
      directories = List.copyOf(directories);
    }
  }
}
