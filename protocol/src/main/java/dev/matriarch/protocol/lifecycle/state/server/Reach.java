package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Which servers can be reached from other hosts.
 *
 * @param peers whether the last connection to each member's PostgreSQL succeeded
 * @param cutOffSince since when no other member can connect to the local server
 */
public record Reach(Map<NodeId, Boolean> peers, Optional<Duration> cutOffSince) {

  public static final Reach UNKNOWN = new Reach(Map.of(), Optional.empty());

  public Reach tried(NodeId member, boolean connected) {
    var all = new HashMap<>(peers);
    all.put(member, connected);
    return new Reach(Map.copyOf(all), cutOffSince);
  }

  public boolean reaches(NodeId member) {
    return peers.getOrDefault(member, false);
  }

  public boolean misses(NodeId member) {
    return !peers.getOrDefault(member, true);
  }
}
