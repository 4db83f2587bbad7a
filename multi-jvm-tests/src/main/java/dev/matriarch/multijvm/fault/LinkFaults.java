package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.fault.schedule.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/** Injects network partitions and packet loss. */
final class LinkFaults {
  private static final Duration LONGEST_FLAP = Duration.ofMillis(1500);

  private final LinkStates links;
  private final int nodes;

  LinkFaults(LinkStates links, int nodes) {
    this.links = links;
    this.nodes = nodes;
  }

  FaultOutcome breakLinks(Fault.Shape shape, Host host, long chance) {
    var number = host.number();
    return switch (shape) {
      case CABLE -> {
        links.unplug(number);
        yield FaultOutcome.lasting(host, () -> links.plug(number));
      }
      case FLAPPING -> flapping(host, chance);
      case LOSSY -> {
        var ways = lost(Fault.Shape.ISOLATED, number, nodes);
        ways.forEach(links::addPacketLoss);
        yield FaultOutcome.lasting(host, () -> ways.forEach(links::removePacketLoss));
      }
      case MUTE, DEAF, ISOLATED, BRIDGE, RING, SHATTERED -> {
        var ways = lost(shape, number, nodes);
        ways.forEach(links::cut);
        Runnable heal = () -> ways.forEach(links::open);
        yield shape == Fault.Shape.RING || shape == Fault.Shape.SHATTERED
            ? FaultOutcome.general("all links", heal)
            : FaultOutcome.lasting(host, heal);
      }
    };
  }

  private FaultOutcome flapping(Host host, long chance) {
    var random = new Random(chance);
    var flaps =
        Pulses.start(
            "flaps-" + host.node(),
            () -> links.unplug(host.number()),
            () -> links.plug(host.number()),
            () -> random.nextLong(LONGEST_FLAP.toMillis()),
            () -> random.nextLong(LONGEST_FLAP.toMillis()));
    return FaultOutcome.lasting(host, flaps::close);
  }

  /** The directed links to cut, those of {@code node} first. */
  static Set<Way> lost(Fault.Shape shape, int node, int nodes) {
    var lost = new LinkedHashSet<Way>();
    for (var one :
        IntStream.concat(IntStream.of(node), IntStream.rangeClosed(1, nodes)).toArray()) {
      for (var other = 1; other <= nodes; other++) {
        for (var way : List.of(new Way(one, other), new Way(other, one))) {
          if (one != other && isLost(shape, way, node, nodes)) {
            lost.add(way);
          }
        }
      }
    }
    return lost;
  }

  private static boolean isLost(Fault.Shape shape, Way way, int node, int nodes) {
    return switch (shape) {
      case MUTE -> way.from() == node;
      case DEAF -> way.to() == node;
      case CABLE, FLAPPING, LOSSY, ISOLATED -> way.from() == node || way.to() == node;
      case BRIDGE -> {
        var left = half(node, nodes);
        yield way.from() != node
            && way.to() != node
            && left.contains(way.from()) != left.contains(way.to());
      }
      case RING -> isBeyondReach(way, nodes);
      case SHATTERED -> true;
    };
  }

  /**
   * In a ring, each node reaches just enough neighbors on both sides for a majority. Three nodes
   * would be fully connected, so their ring works in one direction only.
   */
  private static boolean isBeyondReach(Way way, int nodes) {
    var ahead = Math.floorMod(way.to() - way.from(), nodes);
    var reach = (nodes / 2 + 1) / 2;
    return nodes == 3 ? ahead > 1 : Math.min(ahead, nodes - ahead) > reach;
  }

  /** Half of the others. */
  private static List<Integer> half(int node, int nodes) {
    var others = new ArrayList<Integer>();
    for (var other = 1; other <= nodes; other++) {
      if (other != node) {
        others.add(other);
      }
    }
    return others.subList(0, others.size() / 2);
  }
}
