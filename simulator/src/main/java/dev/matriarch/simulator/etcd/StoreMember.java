package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.simulator.basis.Program;

/** The program that sees to one PostgreSQL. */
abstract class StoreMember extends Program {
  protected final StoreHost host;
  protected final StoreWorld world;

  protected StoreMember(StoreHost host) {
    super(host.cluster.time);
    this.host = host;
    world = host.cluster;
  }

  /** Something in the store may have changed. */
  abstract void rang();

  /** What it answers to {@code GET /patroni}. */
  abstract PeerAnswer answer();

  /** Whether members of Patroni heed it before they stand. */
  abstract boolean isRival();

  /** Whether it lets a leader go on that the store does not hear; it is asked by that one. */
  abstract boolean agrees();

  /** Whether it knows that the cluster is paused. */
  abstract boolean knowsPause();

  /** Whether it leads, and may have clients write. */
  abstract boolean leads();
}
