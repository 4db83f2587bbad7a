package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.lifecycle.state.server.WantedFiles;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import java.time.Duration;
import java.util.Optional;

/**
 * Work on PostgreSQL that operators or changed settings ask for.
 *
 * @param restarting PostgreSQL was stopped for a restart, and its start has not begun yet
 */
public record Tasks(Optional<NodeTask> asked, boolean restarting, WantedFiles files) {
  public static final Tasks NONE = new Tasks(Optional.empty(), false, WantedFiles.UNKNOWN);

  public Tasks ask(NodeTask task) {
    return task == NodeTask.CONFIGURE
        ? wanting(files.outdated())
        : new Tasks(Optional.of(task), restarting, files);
  }

  public Tasks wanting(WantedFiles next) {
    return new Tasks(asked, restarting, next);
  }

  public Tasks canceled() {
    return new Tasks(Optional.empty(), restarting, files);
  }

  /**
   * The task to do next.
   *
   * @param isStuck a restart waits for PostgreSQL to answer or for a leader. Changed settings may
   *     bring either back, so they come first
   */
  public Optional<NodeTask> next(boolean filesAreDue, boolean isStuck) {
    var configure = Optional.of(NodeTask.CONFIGURE).filter(_ -> filesAreDue);
    return isStuck && asked.equals(Optional.of(NodeTask.RESTART))
        ? configure.or(() -> asked)
        : asked.or(() -> configure);
  }

  public Tasks begun(Operation operation, Duration now) {
    // Operations with a state stop or start PostgreSQL. A server that is down needs only the start.
    var stopsOrStarts = operation.state().isPresent();
    var restarts = stopsOrStarts && asked.equals(Optional.of(NodeTask.RESTART));
    return new Tasks(
        asked.filter(_ -> operation != Operation.CLONE && !restarts),
        stopsOrStarts ? restarts && operation == Operation.STOP : restarting,
        operation.writesSettings() ? files.attempted(now) : files);
  }

  /** Only some files may be written, so their revision proves nothing even if it is loaded. */
  public Tasks failed(Operation operation) {
    return new Tasks(asked, false, operation.writesSettings() ? files.outdated() : files);
  }
}
