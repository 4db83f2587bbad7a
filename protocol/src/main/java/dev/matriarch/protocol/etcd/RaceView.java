package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a member knows during a leader race.
 *
 * @param answers from the other members; absent until they have been queried
 */
record RaceView(
    NodeId self,
    EtcdMemory memory,
    LocalPostgres local,
    Continuity continuity,
    EtcdTiming timing,
    Duration now,
    Optional<Map<NodeId, PeerAnswer>> answers) {
  RaceView {
    var cluster = memory.keys().initialize().value();
    answers =
        answers.map(all -> {
          var ours = new TreeMap<NodeId, PeerAnswer>();
          all.forEach((node, answer) -> {
            var its = answer.within(cluster);
            ours.put(node, failsafeAllows(memory, node) ? its : its.unable());
          });
          return ours;
        });
  }

  /** Whether a member runs Patroni, or one in {@code sync} is not known to run Matriarch. */
  boolean mayHavePatroni(SyncKey sync) {
    var known = memory.knownMembers();
    return !known.keySet().containsAll(sync.members())
        || !known.values().stream().allMatch(MemberStatus::runsMatriarch);
  }

  /**
   * Whether {@code node} may campaign under failsafe mode. A member that the failsafe key omits is
   * not asked by the leader, and so may not. The key is ignored before the bootstrap.
   */
  static boolean failsafeAllows(EtcdMemory memory, NodeId node) {
    return memory.keys().initialize().value().isEmpty()
        || memory
            .keys()
            .failsafe()
            .value()
            .filter(it -> !it.isEmpty() && !it.containsKey(node))
            .isEmpty();
  }
}
