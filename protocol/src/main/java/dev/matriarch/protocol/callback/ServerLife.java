package dev.matriarch.protocol.callback;

import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.NodeView;
import java.util.Optional;

/**
 * What scripts have heard of the local PostgreSQL so far. Nothing is told of a server that is being
 * started: it counts once it accepts connections.
 *
 * @param runs whether it did when it was last looked at
 * @param role in which it ran last; absent: it has not run since the agent's start
 * @param start when that server was started, in PostgreSQL's text form
 */
public record ServerLife(boolean runs, Optional<PgRole> role, Optional<String> start) {
  public static final ServerLife UNKNOWN =
      new ServerLife(false, Optional.empty(), Optional.empty());

  /** A hook, with the role that its script is told. */
  public record Call(Hook hook, PgRole role) {}

  /**
   * The same after another look.
   *
   * @param ends whether the agent does: then there will be no other look
   */
  public ServerLife after(NodeView view, boolean ends) {
    var state = view.self().state();
    if (state == PgState.RUNNING) {
      return new ServerLife(
          true, Optional.of(view.self().role()), view.detail().postmasterStart().or(() -> start));
    }
    // A leader's server that is down comes back, as long as nobody else may lead; so does one
    // that an operator restarts.
    var comesBack =
        state == PgState.STARTING || ((view.holdsLease() || view.detail().restarting()) && !ends);
    return runs && comesBack ? this : new ServerLife(false, role, start);
  }

  /** What there is to tell since {@code before}; at most one call, the one that says most. */
  public Optional<Call> since(ServerLife before) {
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
