package dev.matriarch.protocol.formation;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;

/**
 * What an agent knows about the Pekko cluster membership of all agents.
 *
 * @param configured all configured members
 * @param self this agent's actor system
 * @param others the actor systems of the other reachable agents
 * @param steadyFor how long {@code self} and {@code others} have been unchanged
 */
public record FormationView(
    NodeId name,
    Set<NodeId> configured,
    ActorSystemInstance self,
    SortedMap<NodeId, ActorSystemInstance> others,
    Duration steadyFor) {

  /**
   * One actor system of an agent, from its start to its termination.
   *
   * @param id unique across restarts
   * @param joinedWith the IDs in its Pekko cluster, including its own; empty until it has joined
   */
  public record ActorSystemInstance(String id, Set<String> joinedWith) {
    public ActorSystemInstance {
      joinedWith = OrderedCopy.set(joinedWith);
    }

    public boolean isJoined() {
      return !joinedWith.isEmpty();
    }

    /**
     * Whether at least one of the two sees the other as a member; gossip may still be in transit.
     */
    boolean isWith(ActorSystemInstance other) {
      return joinedWith.contains(other.id) || other.joinedWith.contains(id);
    }

    /** Whether each of the two sees the other as a member. */
    boolean isTogetherWith(ActorSystemInstance other) {
      return joinedWith.contains(other.id) && other.joinedWith.contains(id);
    }
  }
}
