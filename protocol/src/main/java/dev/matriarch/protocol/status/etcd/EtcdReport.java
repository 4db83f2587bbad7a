package dev.matriarch.protocol.status.etcd;

import java.util.Optional;

/**
 * What one agent reports about the etcd that holds the leader lease.
 *
 * @param failure why calls to etcd fail; absent: they succeed
 * @param waiting why this node does not take the free leader key; absent: it is not waiting
 * @param patroniFailover the last one that this agent has seen
 */
public record EtcdReport(
    Optional<String> failure,
    Optional<String> waiting,
    EtcdSpace space,
    Optional<PatroniFailover> patroniFailover) {
  public EtcdReport(Optional<String> failure, Optional<String> waiting, EtcdSpace space) {
    this(failure, waiting, space, Optional.empty());
  }
}
