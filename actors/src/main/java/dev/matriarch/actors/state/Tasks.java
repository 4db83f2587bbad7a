package dev.matriarch.actors.state;

import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Optional;

/** What operators want of this node, and of its PostgreSQL besides its place in the cluster. */
public final class Tasks {
  private boolean stopping;
  private boolean restarting;
  private Optional<SwitchoverOrder> handover = Optional.empty();
  private Optional<NodeTask> asked = Optional.empty();

  /** What its files were written with last; empty: not since this agent started. */
  private Optional<DynamicSettings> written = Optional.empty();

  /** Whether this agent is to stop, and its PostgreSQL with it. */
  public boolean isStopping() {
    return stopping;
  }

  /** Whether PostgreSQL was stopped for a restart, and its start has not begun yet. */
  public boolean isRestarting() {
    return restarting;
  }

  void stop() {
    stopping = true;
  }

  /** To whom this node is to hand over; only while it leads. */
  public Optional<SwitchoverOrder> handover() {
    return handover;
  }

  void handOver(Optional<SwitchoverOrder> order) {
    handover = order;
  }

  /**
   * An operator wants it.
   *
   * @return whether an operation that is under way is to be ended for it
   */
  boolean ask(NodeTask task) {
    if (task == NodeTask.CONFIGURE) {
      written = Optional.empty();
      return false;
    }
    asked = Optional.of(task);
    return task == NodeTask.REBUILD;
  }

  /**
   * @param isStuck PostgreSQL runs, and a restart waits for it to answer or for a leader; changed
   *     settings may be what brings either back, so they come first
   */
  Optional<NodeTask> next(DynamicSettings settings, boolean isStuck) {
    var configure =
        Optional.of(NodeTask.CONFIGURE).filter(_ -> !written.equals(Optional.of(settings)));
    return isStuck && asked.equals(Optional.of(NodeTask.RESTART))
        ? configure.or(() -> asked)
        : asked.or(() -> configure);
  }

  /** What was asked for may be done with this operation, or is under way. */
  void begins(Operation operation, DynamicSettings settings) {
    if (operation.writesSettings()) {
      written = Optional.of(settings);
    }
    // These operations stop or start PostgreSQL; one that was down needs only the start.
    var restarts = operation.state().isPresent() && asked.equals(Optional.of(NodeTask.RESTART));
    if (operation.state().isPresent()) {
      restarting = restarts && operation == Operation.STOP;
    }
    if (operation == Operation.CLONE || restarts) {
      asked = Optional.empty();
    }
  }

  /** Nobody knows what its files say: they are written again, after the usual rest. */
  void failed(Operation operation) {
    restarting = false;
    if (operation.writesSettings()) {
      written = Optional.empty();
    }
  }
}
