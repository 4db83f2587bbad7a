package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Drops, delays, reorders and duplicates messages. A link may be cut in one or both directions. */
final class Network {
  record Link(NodeId from, NodeId to) {}

  private final ElectionWorld world;
  private final Set<Link> cut = new HashSet<>();
  private final Map<NodeId, Long> slowUs = new HashMap<>();
  private final Map<NodeId, Class<? extends ElectionMessage>> mute = new HashMap<>();
  private final Map<Link, Long> newestStatus = new HashMap<>();
  private long statusesSent;
  private boolean calm;

  Network(ElectionWorld world) {
    this.world = world;
  }

  void send(NodeId from, NodeId to, ElectionMessage message) {
    if (!message.getClass().equals(mute.get(from))) {
      send(from, to, message.getClass(), () -> world.host(to).agent.receive(message));
    }
  }

  /**
   * Once the faults have ended, a status that was overtaken is dropped, as if it had come first.
   * Pekko keeps the order, and the bounds on planned work depend on that.
   */
  void sendToAll(NodeId from, MemberStatus status) {
    var number = ++statusesSent;
    var isAccepted = world.memberChanges.announcement(from);
    for (var host : world.hosts()) {
      if (!host.id.equals(from)) {
        send(
            from,
            host.id,
            MemberStatus.class,
            () -> {
              var newest = newestStatus.merge(new Link(from, host.id), number, Math::max);
              if (isAccepted.test(host) && (!calm || newest == number)) {
                host.agent.receive(status);
              }
            });
      }
    }
  }

  private void send(NodeId from, NodeId to, Class<?> kind, Runnable delivery) {
    // An additional message changes nothing on other links, or for other kinds of message.
    var dice = world.dice.stream(kind.getSimpleName()).stream(from.value()).stream(to.value());
    var setup = world.setup;
    if (cut.contains(new Link(from, to))
        || !world.memberChanges.reaches(from, to)
        || (!calm && dice.hits(setup.lost()))) {
      return;
    }
    var copies = !calm && dice.hits(setup.doubled()) ? 2 : 1;
    for (var copy = 0; copy < copies; copy++) {
      var late = !calm && dice.hits(setup.late());
      world.time.after(
          slowUs.getOrDefault(from, 0L)
              + world.sites.delayUs(from, to)
              + (late ? dice.between(20_000, 3_000_000) : dice.between(500, 6_000)),
          delivery);
    }
  }

  /** Whether a standby on {@code to} can stream from {@code from}. */
  boolean linked(NodeId from, NodeId to) {
    return world.setup.ownLinks()
        || cut.isEmpty()
        || (!cut.contains(new Link(from, to)) && !cut.contains(new Link(to, from)));
  }

  void cut(Set<Link> links) {
    cut.addAll(links);
  }

  void heal(Set<Link> links) {
    cut.removeAll(links);
  }

  /** Adds this delay to all messages from {@code node}; 0 removes it. */
  void slow(NodeId node, long byUs) {
    slowUs.put(node, byUs);
  }

  /** All messages of one kind from {@code node} are lost. */
  void mute(NodeId node, Class<? extends ElectionMessage> kind) {
    mute.put(node, kind);
  }

  void unmute(NodeId node) {
    mute.remove(node);
  }

  void calm() {
    cut.clear();
    slowUs.clear();
    mute.clear();
    calm = true;
  }
}
