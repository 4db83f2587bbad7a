package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.store.state.PeerAnswer;
import java.util.Map;
import java.util.Set;

/** Asks other members, ours and Patroni's, by their REST APIs, and logs what fails. */
public interface MemberCalls {
  /**
   * Blocks for a second at most.
   *
   * @param apis the addresses of their REST APIs
   * @return what those said that have answered
   */
  Map<NodeId, PeerAnswer> ask(Map<NodeId, String> apis);

  /**
   * Has members wait for another lease of this leader, which the store does not hear. Blocks for
   * four seconds at most.
   *
   * @param apis the addresses of their REST APIs
   * @return those that have agreed
   */
  Set<NodeId> letGoOn(Map<NodeId, String> apis, LeaderNote leader);
}
