package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Set;

/** Calls the REST APIs of other members, Matriarch or Patroni, and logs failures. */
public interface MemberCalls {
  /**
   * Queries the members' roles and WAL positions. Waits one second, or longer for a member that has
   * recently been slow.
   *
   * @param apis their REST API URLs
   * @return the responses that arrived in time
   */
  Map<NodeId, PeerAnswer> ask(Map<NodeId, String> apis);

  /**
   * Sends a failsafe request, which asks the members to wait for another lease of this leader.
   * Blocks for at most four seconds.
   *
   * @param apis their REST API URLs
   * @return the members that have agreed
   */
  Set<NodeId> requestFailsafe(Map<NodeId, String> apis, LeaderNote leader);
}
