package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import java.util.Optional;

/**
 * What this node last reported to the election and to the other members.
 *
 * @param earlyFollowers kept after the lease is released, because members may receive this node's
 *     status before they learn who leads
 */
public record Reported(
    Optional<LocalPostgres> local,
    PgState state,
    PgRole role,
    Optional<EarlyFollowers> earlyFollowers) {
  static final Reported NOTHING =
      new Reported(Optional.empty(), PgState.STOPPED, PgRole.UNINITIALIZED, Optional.empty());

  public Reported with(LocalPostgres newest) {
    return new Reported(Optional.of(newest), state, role, earlyFollowers);
  }

  public Reported running() {
    return new Reported(local, PgState.RUNNING, role, earlyFollowers);
  }
}
