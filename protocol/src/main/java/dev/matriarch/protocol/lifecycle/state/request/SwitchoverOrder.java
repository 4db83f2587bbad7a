package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import java.util.Optional;

/**
 * The order to hand the lease to {@code successor}. It can be withdrawn until the lease is
 * released: PostgreSQL then continues, or is started again, as primary.
 *
 * @param standbys those that follow the successor before it leads
 * @param stop how PostgreSQL is stopped; empty while it runs on for the standbys to move
 */
public record SwitchoverOrder(
    NodeId successor, Optional<EarlyFollowers> standbys, Optional<StopMode> stop) {
  public boolean isDue() {
    return stop.isPresent();
  }
}
