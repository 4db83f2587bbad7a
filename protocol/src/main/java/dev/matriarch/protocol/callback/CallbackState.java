package dev.matriarch.protocol.callback;

import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.NodeView;
import java.util.Optional;

/**
 * The state of the local PostgreSQL as last reported to callback scripts. A server counts as
 * started once it accepts connections.
 *
 * @param runs whether it counts as running
 * @param role its last role; empty if it has not run since the agent started
 * @param start the postmaster's start time, in PostgreSQL's text form
 */
public record CallbackState(boolean runs, Optional<PgRole> role, Optional<String> start) {
  public static final CallbackState UNKNOWN =
      new CallbackState(false, Optional.empty(), Optional.empty());

  /** A callback, with the role that is passed to its script. */
  public record Call(Hook hook, PgRole role) {}

  /**
   * Returns the state after another observation.
   *
   * @param ends the agent is exiting, so this is the last observation
   */
  public CallbackState after(NodeView view, boolean ends) {
    var state = view.self().state();
    if (state == PgState.RUNNING) {
      return new CallbackState(
          true, Optional.of(view.self().role()), view.detail().postmasterStart().or(() -> start));
    }
    // A server that is about to return is not reported as stopped: the leader restarts its primary,
    // and so does an operator's restart.
    var comesBack =
        state == PgState.STARTING || ((view.holdsLease() || view.detail().restarting()) && !ends);
    return runs && comesBack ? this : new CallbackState(false, role, start);
  }

  /**
   * The callback for the change since {@code before}; the most significant one if several apply.
   */
  public Optional<Call> since(CallbackState before) {
    if (!runs) {
      return before.runs ? role.map(it -> new Call(Hook.ON_STOP, it)) : Optional.empty();
    }
    var changed = before.role.isPresent() && !before.role.equals(role);
    if (changed) {
      return role.map(it -> new Call(Hook.ON_ROLE_CHANGE, it));
    }
    if (!before.runs) {
      return role.map(it -> new Call(Hook.ON_START, it));
    }
    return before.start.isPresent() && !before.start.equals(start)
        ? role.map(it -> new Call(Hook.ON_RESTART, it))
        : Optional.empty();
  }
}
