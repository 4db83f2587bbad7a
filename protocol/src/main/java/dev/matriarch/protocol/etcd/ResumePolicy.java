package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Map;
import java.util.Optional;

/**
 * When the end of a pause is refused where etcd holds the leader lease. A primary that may run
 * without a lease blocks every other member until its own agent reports that it has one again, so
 * without that agent the cluster would be resumed and have no failover.
 */
public final class ResumePolicy {
  private ResumePolicy() {}

  /** The other member whose agent must answer before {@code change} is made; empty: none. */
  public static Optional<NodeId> needs(NodeId self, EtcdKeys keys, RecordChange change) {
    var resumes =
        change instanceof RecordChange.Configure configure
            && keys.mode().isPaused()
            && !Mode.of(configure.config()).isPaused();
    return keys.status()
        .value()
        .flatMap(StatusKey::unbound)
        .or(() -> leadingAgent(keys))
        .filter(it -> resumes && !it.equals(self));
  }

  /** Its primary may run without a lease already, because {@code keys} can be a second old. */
  private static Optional<NodeId> leadingAgent(EtcdKeys keys) {
    return keys.leader()
        .flatMap(leader ->
            keys.members().entrySet().stream()
                .filter(it ->
                    it.getValue().runsMatriarch() && it.getKey().value().equals(leader.name()))
                .map(Map.Entry::getKey)
                .findAny());
  }

  /** For the operator, if that agent does not answer. */
  public static String refusal(NodeId member) {
    return ("the agent of %s is unreachable, and its PostgreSQL may still run as primary. Start"
            + " that agent, or if its PostgreSQL is down, run `matriarch failover --candidate"
            + " NAME`")
        .formatted(member);
  }
}
