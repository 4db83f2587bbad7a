package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Cuts the power of hosts within milliseconds, and keeps them off. Thread-safe. */
public final class PowerSupply {
  private static final String DISK_SIZE = "3G";

  private final TestCluster cluster;
  private Network.Cables cables;
  private final List<SmallDisk> disks;
  private final Set<JvmNode> off = ConcurrentHashMap.newKeySet();

  /** Gives each node one disk for its data and voter state. Call it before the nodes start. */
  public PowerSupply(TestCluster cluster) {
    this.cluster = cluster;
    disks =
        cluster.nodes().stream().map(it -> SmallDisk.onlyVolume(cluster, it, DISK_SIZE)).toList();
    cables = cluster.network().cables();
    cluster.whenItEnds(() -> {}, this::release);
  }

  /** Returns the {@link System#nanoTime} from which the hosts were silent. */
  public synchronized long cut(List<JvmNode> nodes) {
    var hosts = nodes.stream().filter(this::isOn).map(this::host).toList();
    // First, so that the other hosts do not see the connections close.
    var silent = disconnect(nodes);
    hosts.forEach(it -> cluster.network().killProcesses(it.number()));
    return silent;
  }

  /** As {@link #cut}, but the processes keep running until {@link #settle}. */
  public synchronized long disconnect(List<JvmNode> nodes) {
    cables.pull(nodes.stream().filter(off::add).map(cluster::number).toList());
    return System.nanoTime();
  }

  /**
   * Waits for the end of a host's processes after {@link #cut}.
   *
   * @param dropsUnsynced whether the disk loses the writes that were not synced
   * @param lastLook runs while those writes can still be read
   */
  public void settle(JvmNode node, boolean dropsUnsynced, Runnable lastLook) {
    host(node).kill();
    lastLook.run();
    if (dropsUnsynced) {
      disks.get(cluster.nodes().indexOf(node)).dropUnsynced();
    }
  }

  /** Boots a host that is off, with a new network stack. The caller starts its agent. */
  public synchronized void restore(JvmNode node) {
    cluster.network().renew(cluster.number(node));
    off.remove(node);
    release();
    cables = cluster.network().cables();
  }

  private synchronized void release() {
    cables.close();
  }

  public boolean isOn(JvmNode node) {
    return !off.contains(node);
  }

  private Host host(JvmNode node) {
    return new Host(node, cluster.number(node), cluster.network());
  }
}
