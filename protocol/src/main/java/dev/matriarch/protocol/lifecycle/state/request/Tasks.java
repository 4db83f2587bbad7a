package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Optional;

/**
 * Work on PostgreSQL that operators or changed settings ask for.
 *
 * @param restarting PostgreSQL was stopped for a restart, and its start has not begun yet
 * @param written the settings in PostgreSQL's files, if this agent knows them
 */
public record Tasks(
    Optional<NodeTask> asked, boolean restarting, Optional<DynamicSettings> written) {
  public static final Tasks NONE = new Tasks(Optional.empty(), false, Optional.empty());

  public Tasks ask(NodeTask task) {
    return task == NodeTask.CONFIGURE
        ? new Tasks(asked, restarting, Optional.empty())
        : new Tasks(Optional.of(task), restarting, written);
  }

  public Tasks canceled() {
    return new Tasks(Optional.empty(), restarting, written);
  }

  /**
   * The task to do next.
   *
   * @param isStuck a restart waits for PostgreSQL to answer or for a leader. Changed settings may
   *     bring either back, so they come first
   */
  public Optional<NodeTask> next(DynamicSettings settings, boolean isStuck) {
    var configure =
        Optional.of(NodeTask.CONFIGURE).filter(_ -> !written.equals(Optional.of(settings)));
    return isStuck && asked.equals(Optional.of(NodeTask.RESTART))
        ? configure.or(() -> asked)
        : asked.or(() -> configure);
  }

  public Tasks begun(Operation operation, DynamicSettings settings) {
    // Operations with a state stop or start PostgreSQL. A server that is down needs only the start.
    var stopsOrStarts = operation.state().isPresent();
    var restarts = stopsOrStarts && asked.equals(Optional.of(NodeTask.RESTART));
    return new Tasks(
        asked.filter(_ -> operation != Operation.CLONE && !restarts),
        stopsOrStarts ? restarts && operation == Operation.STOP : restarting,
        operation.writesSettings() ? Optional.of(settings) : written);
  }

  /** The files are in an unknown state, and are written again. */
  public Tasks failed(Operation operation) {
    return new Tasks(asked, false, written.filter(_ -> !operation.writesSettings()));
  }
}
