package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.Network;
import java.util.HashMap;
import java.util.Map;

/**
 * Reference-counts link faults, which may overlap. A link is restored when its last fault is
 * healed.
 */
final class LinkStates {

  private final Network network;
  private final Map<Integer, Integer> pulled = new HashMap<>();
  private final Map<Way, Integer> cut = new HashMap<>();
  private final Map<Way, Integer> lossy = new HashMap<>();

  LinkStates(Network network) {
    this.network = network;
  }

  synchronized void unplug(int node) {
    if (pulled.merge(node, 1, Integer::sum) == 1) {
      network.unplug(node);
    }
  }

  synchronized void plug(int node) {
    if (release(pulled, node)) {
      network.plug(node);
    }
  }

  synchronized void cut(Way way) {
    if (cut.merge(way, 1, Integer::sum) == 1) {
      network.cutWay(way.from(), way.to());
    }
  }

  synchronized void open(Way way) {
    if (release(cut, way)) {
      network.openWay(way.from(), way.to());
    }
  }

  synchronized void addPacketLoss(Way way) {
    if (lossy.merge(way, 1, Integer::sum) == 1) {
      network.addPacketLoss(way.from(), way.to());
    }
  }

  synchronized void removePacketLoss(Way way) {
    if (release(lossy, way)) {
      network.removePacketLoss(way.from(), way.to());
    }
  }

  /**
   * Undoes one {@link #unplug} by recreating the node's network, so that no buffered packet of the
   * dead host is delivered. Other faults of its links stay in effect.
   */
  synchronized void powerOn(int node) {
    release(pulled, node);
    network.renew(node);
    if (pulled.containsKey(node)) {
      network.unplug(node);
    }
    cut.keySet().stream()
        .filter(it -> it.to() == node)
        .forEach(it -> network.cutWay(it.from(), node));
    lossy.keySet().stream()
        .filter(it -> it.to() == node)
        .forEach(it -> network.addPacketLoss(it.from(), node));
  }

  private static <T> boolean release(Map<T, Integer> broken, T what) {
    return broken.computeIfPresent(what, (_, count) -> count == 1 ? null : count - 1) == null;
  }
}
