package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.world.Host;

/** A host that talks to etcd, with an agent of Matriarch or of Patroni. */
final class EtcdHost extends Host {
  final EtcdWorld cluster;
  final EtcdMember agent;

  /** None of its requests reaches etcd. */
  boolean cutOff;

  /** It and the other members cannot reach each other. */
  boolean partitioned;

  /** Its Patroni looks eligible, but by a rule of its own does not take the key. */
  boolean abstains;

  private int endpoint;

  EtcdHost(EtcdWorld world, NodeId id, boolean patroni) {
    super(world, id, false);
    cluster = world;
    agent = patroni ? new PatroniAgent(this) : new EtcdAgent(this);
  }

  @Override
  public Program agent() {
    return agent;
  }

  boolean reaches(EtcdHost other) {
    return on && other.on && !partitioned && !other.partitioned;
  }

  /** The etcd server that it uses. */
  int server() {
    return endpoint;
  }

  void switchServer() {
    endpoint = (endpoint + 1) % EtcdService.SERVERS;
  }
}
