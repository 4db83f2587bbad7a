package dev.matriarch.protocol.formation;

import dev.matriarch.protocol.formation.FormationView.ActorSystemInstance;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeSet;

/**
 * Decides how an agent joins the single Pekko cluster of all members.
 *
 * <p>By Pekko's own rule, the first seed node starts a new cluster if no other node answers. If
 * that node restarts during a network partition, it forms a second cluster, and clusters never
 * merge. Here a node starts a cluster only if it sees a majority of unjoined members. If two
 * clusters exist anyway, the members of the smaller one restart and rejoin. So does a member that
 * the others do not know, because the node that admitted it failed at that moment. Leadership does
 * not depend on any of this.
 */
public final class Formation {
  /**
   * Allows for a few rounds: members send their status, and retry refused connections, once a
   * second.
   */
  private static final Duration SETTLED = Duration.ofSeconds(3);

  private static final Duration SPLIT_CONFIRMED_AFTER = Duration.ofSeconds(3);

  /**
   * News of a member spreads by gossip, in which each node contacts one other every two seconds.
   */
  private static final Duration GOSSIP_TIMEOUT = Duration.ofSeconds(10);

  /** What to do about the Pekko cluster. */
  public sealed interface Action {
    record Wait() implements Action {}

    /** Join the cluster that this member is in. */
    record Join(NodeId peer) implements Action {}

    /** Begin a new cluster with this node. */
    record Bootstrap() implements Action {}

    /** Leave a minority cluster: restart the actor system, and join the others. */
    record Restart(String because) implements Action {}
  }

  private Formation() {}

  public static Action decide(FormationView view) {
    return view.self().isJoined() ? joined(view) : unjoined(view);
  }

  private static Action unjoined(FormationView view) {
    var joined =
        view.others().entrySet().stream()
            .filter(it -> it.getValue().isJoined())
            .max(
                Comparator.comparingInt((Map.Entry<NodeId, ActorSystemInstance> it) ->
                        clusterSize(view, it.getValue()))
                    .thenComparing(Map.Entry::getKey, Comparator.reverseOrder()));
    if (joined.isPresent()) {
      return new Action.Join(joined.get().getKey());
    }
    var present = new TreeSet<>(view.others().keySet());
    present.add(view.name());
    var majority = view.configured().size() / 2 + 1;
    return present.size() >= majority
            && present.first().equals(view.name())
            && (present.containsAll(view.configured()) || view.steadyFor().compareTo(SETTLED) >= 0)
        ? new Action.Bootstrap()
        : new Action.Wait();
  }

  private static Action joined(FormationView view) {
    var strangers = new ArrayList<NodeId>();
    var companions = new ArrayList<NodeId>();
    companions.add(view.name());
    var mayNotHaveHeard = view.steadyFor().compareTo(GOSSIP_TIMEOUT) < 0;
    view.others()
        .forEach((node, system) -> {
          if (system.isJoined()) {
            var isCompanion =
                mayNotHaveHeard ? system.isWith(view.self()) : system.isTogetherWith(view.self());
            (isCompanion ? companions : strangers).add(node);
          }
        });
    if (strangers.isEmpty() || view.steadyFor().compareTo(SPLIT_CONFIRMED_AFTER) < 0) {
      return new Action.Wait();
    }
    var smaller =
        companions.size() < strangers.size()
            || (companions.size() == strangers.size()
                && new TreeSet<>(strangers).first().compareTo(new TreeSet<>(companions).first())
                    < 0);
    return smaller
        ? new Action.Restart(
            "%s have formed a connection group without this member".formatted(strangers))
        : new Action.Wait();
  }

  /** How many other reachable members are in the same cluster as the given one. */
  private static int clusterSize(FormationView view, ActorSystemInstance system) {
    return (int)
        view.others().values().stream().filter(it -> it.isJoined() && it.isWith(system)).count();
  }
}
