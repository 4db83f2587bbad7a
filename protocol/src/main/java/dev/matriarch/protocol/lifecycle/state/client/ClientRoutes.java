package dev.matriarch.protocol.lifecycle.state.client;

import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.util.List;
import java.util.Optional;

/**
 * The routes by which clients reach the primary, as far as this node controls them.
 *
 * @param poolers one for each PgBouncer process on this host
 * @param hold only on a leader, or on one that has just stepped down
 */
public record ClientRoutes(
    List<PoolerReport> poolers, Optional<ClientHold> hold, AddressUse address) {
  public static final ClientRoutes NONE =
      new ClientRoutes(List.of(), Optional.empty(), new AddressUse.Unused());

  public ClientRoutes with(List<PoolerReport> reported) {
    return new ClientRoutes(reported, hold, address);
  }

  public ClientRoutes with(Optional<ClientHold> next) {
    return new ClientRoutes(poolers, next, address);
  }

  public ClientRoutes with(AddressUse next) {
    return new ClientRoutes(poolers, hold, next);
  }
}
