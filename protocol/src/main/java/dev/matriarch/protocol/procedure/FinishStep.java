package dev.matriarch.protocol.procedure;

import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.NodeView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The steps in which {@code --finish} of a restore or an upgrade deletes one replaced data
 * directory. The directory's name stores the progress; after a crash the operator repeats the
 * command.
 */
public enum FinishStep {
  /** Rename the directory first, so that a revert never takes its remains for complete data. */
  RENAME,
  /** Delete its WAL and tablespaces while the directory still has the links that lead to them. */
  DELETE_LINKED,
  DELETE_DIRECTORY;

  /** The steps that are left, in order. Each deletion can be repeated. */
  public static List<FinishStep> remaining(boolean isRenamed) {
    return Stream.of(values()).filter(it -> it != RENAME || !isRenamed).toList();
  }

  /**
   * Why no step may run: the replaced data could be the member's only copy.
   *
   * @param generation the ID in the data directory
   */
  public static Optional<String> obstacle(NodeView view, long generation) {
    return Optional.of(
            "PostgreSQL is not running on the new data yet. Wait until `matriarch list` shows it.")
        .filter(_ ->
            view.self().state() != PgState.RUNNING
                || !view.record().orElseThrow().isOfGeneration(generation));
  }
}
