package dev.matriarch.protocol.status.pooler;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/**
 * What an agent reports about one PgBouncer process on its host.
 *
 * @param hold the number of the last {@link Hold} that the agent has acted on, or 0
 * @param logins empty until its configuration is known
 * @param program empty until its console has answered
 * @param clients only while the member is in maintenance mode, so that a changing number does not
 *     make every member decide anew all day; empty if the console does not answer
 * @param blockers the backends that were still in use when its last pause was given up, at most
 *     {@link #BLOCKERS_MAX}; empty if they are not known
 */
@RecordBuilder
public record PoolerReport(
    State state,
    long hold,
    Optional<Logins> logins,
    Optional<Program> program,
    Optional<Integer> clients,
    Optional<List<Integer>> blockers)
    implements PoolerReportBuilder.With {
  public static final int BLOCKERS_MAX = 50;

  /**
   * What the process offers to drivers.
   *
   * @param version such as {@code 1.24.1}
   * @param preparedStatements whether named prepared statements outlast a transaction
   */
  public record Program(String version, boolean preparedStatements) {}

  /**
   * How the process authenticates clients.
   *
   * @param managed its configuration includes the agent's login settings
   * @param readsCatalog the lookup role runs a query other than the agent's function
   */
  public record Logins(boolean managed, boolean readsCatalog) {}

  public PoolerReport(State state, long hold) {
    this(state, hold, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
  }

  public PoolerReport with(Optional<Logins> known) {
    return withLogins(known);
  }

  /**
   * For a process whose clients do not get to the primary. The leader must still learn of its
   * pause.
   */
  public PoolerReport lockedOut() {
    return holds() ? this : withState(State.UNAVAILABLE);
  }

  public enum State {
    /**
     * Its console does not answer, it accepts no connections, or it does not route or cannot log in
     * to the last known primary.
     */
    UNAVAILABLE,
    OPEN,
    /** A pause is prepared or requested, but transactions may still be running. */
    PAUSING,
    PAUSED
  }

  public boolean routes() {
    return state != State.UNAVAILABLE;
  }

  public boolean holds() {
    return state == State.PAUSING || state == State.PAUSED;
  }
}
