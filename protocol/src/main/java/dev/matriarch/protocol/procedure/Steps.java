package dev.matriarch.protocol.procedure;

import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import java.util.Optional;

/**
 * How far a procedure is, and what it does next. The agent and the simulator perform the actions,
 * and store each new step before its first action.
 *
 * @param <S> the implementing type
 * @param <W> the work that only this procedure has
 */
public interface Steps<S, W> {
  /** False if the procedure has ended, or waits for the operator. */
  boolean isRunning();

  /** What this member reports to be running, which keeps other procedures from beginning. */
  Optional<Procedure> procedure();

  /** For the operator. */
  String activity();

  /** Only while it is running. The view has a record. */
  Action<S, W> next(NodeView view);

  /** What follows if the action has failed. Repeated failures end the procedure. */
  S failed(String reason, NodeView view);

  /** Whether the action may be interrupted, which counts as its failure. */
  boolean isAbortable();
}
