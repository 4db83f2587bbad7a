package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.world.Host;

/** A host that talks to etcd, with an agent of Matriarch or of Patroni. */
final class StoreHost extends Host {
  final StoreWorld cluster;
  final StoreMember agent;

  /** None of its requests reaches etcd. */
  boolean cutOff;

  /** It and the other members cannot reach each other. */
  boolean partitioned;

  private int endpoint;

  StoreHost(StoreWorld world, NodeId id, boolean patroni) {
    super(world, id, false);
    cluster = world;
    agent = patroni ? new PatroniAgent(this) : new StoreAgent(this);
  }

  @Override
  public Program agent() {
    return agent;
  }

  boolean reaches(StoreHost other) {
    return on && other.on && !partitioned && !other.partitioned;
  }

  /** The etcd server that it uses. */
  int server() {
    return endpoint;
  }

  void switchServer() {
    endpoint = (endpoint + 1) % StoreService.SERVERS;
  }
}
