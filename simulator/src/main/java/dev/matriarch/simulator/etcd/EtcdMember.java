package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.simulator.basis.Program;

/** The agent of one PostgreSQL server: Matriarch or Patroni. */
abstract class EtcdMember extends Program {
  protected final EtcdHost host;
  protected final EtcdWorld world;

  protected EtcdMember(EtcdHost host) {
    super(host.cluster.time);
    this.host = host;
    world = host.cluster;
  }

  /** Its etcd watch has fired. */
  abstract void watchFired();

  /** What it answers to {@code GET /patroni}. */
  abstract PeerAnswer answer();

  /** Whether Patroni members consider it in a leader race. */
  abstract boolean isRival();

  /** Handles a leader's failsafe request, and returns whether it accepts. */
  abstract boolean agrees();

  /** Whether it knows that the cluster is paused. */
  abstract boolean knowsPause();

  /** Whether it is the leader, and may accept writes. */
  abstract boolean leads();
}
