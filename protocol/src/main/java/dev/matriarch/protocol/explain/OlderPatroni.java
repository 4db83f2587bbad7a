package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Optional;

/**
 * Detects members that run Patroni before 4.0 in quorum mode. They treat that mode as {@code off},
 * and promote themselves without checking that they have all commits.
 */
final class OlderPatroni {
  /** The first major version of Patroni that supports quorum mode. */
  private static final int KNOWS_QUORUM = 4;

  static final String ADVICE = "Set synchronous_mode to on, or replace the Patroni agent";

  private OlderPatroni() {}

  /** Describes the risk, if {@code member} is affected. */
  static Optional<String> risk(ExplanationFacts cluster, MemberStatus member) {
    return isAffected(cluster.view(), cluster.limits().synchronous().mode(), member)
        ? Optional.of(
            "Patroni %s treats synchronous_mode quorum as off".formatted(member.version()))
        : Optional.empty();
  }

  /** Whether the member runs an old Patroni that does not report its replication state. */
  static boolean omitsReplicationState(MemberStatus member) {
    return isOlder(member) && member.replicationState().isEmpty();
  }

  private static boolean isAffected(NodeView view, SyncMode mode, MemberStatus member) {
    return mode == SyncMode.QUORUM
        && view.record().filter(ClusterRecord::hasVoters).isEmpty()
        && isOlder(member);
  }

  /** Only Matriarch agents report an ability, so a member without one runs Patroni. */
  private static boolean isOlder(MemberStatus member) {
    return member.ability().isEmpty()
        && major(member.version()).filter(it -> it < KNOWS_QUORUM).isPresent();
  }

  private static Optional<Integer> major(String version) {
    var number = version.split("[.]", -1)[0];
    return Optional.of(number).filter(it -> it.matches("[0-9]{1,4}")).map(Integer::valueOf);
  }
}
