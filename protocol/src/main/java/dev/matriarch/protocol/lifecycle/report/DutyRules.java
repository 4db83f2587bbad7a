package dev.matriarch.protocol.lifecycle.report;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.PrimaryDuties;
import java.util.Optional;
import java.util.stream.Stream;

/** Which {@link PrimaryDuties} this member reports. */
public final class DutyRules {

  private DutyRules() {}

  /** The leader of a standby cluster has none. */
  public static PrimaryDuties of(NodeState node) {
    var found = node.readings().duties();
    var own = mayBeBarred(node) ? found : found.withCollationFault(Optional.empty());
    var all =
        missingAddress(node)
            .map(it ->
                new PrimaryDuties(
                    false,
                    Optional.of(it),
                    own.archiveFailure(),
                    own.backupKey(),
                    own.pgBackRest(),
                    own.missingSoftware(),
                    own.collationFault()))
            .orElse(own);
    return node.followsSource()
        ? new PrimaryDuties(
            false,
            Optional.empty(),
            Optional.empty(),
            own.backupKey(),
            own.pgBackRest(),
            Optional.empty(),
            own.collationFault())
        : all;
  }

  /**
   * The last leader never is, so a cluster whose hosts have all changed alike keeps one. With etcd,
   * agents that start without a leader do not know which member that was. A barred member becomes
   * the chosen successor only if an operator names it.
   */
  private static boolean mayBeBarred(NodeState node) {
    return node.record().flatMap(ClusterRecord::elected).isPresent()
        && !node.holdsLease()
        && !node.wasElectedLast()
        && !node.isChosenSuccessor();
  }

  /** For operators. A keeper's failure, and a primary's archiver, have their own reports. */
  static Stream<Condition> problems(NodeState node) {
    return Stream.concat(
        missingAddress(node).map(ConditionCode.VIRTUAL_IP_FAILING::of).stream(),
        of(node)
            .archiveFailure()
            .filter(_ -> !node.holdsLease())
            .map(ConditionCode.ARCHIVE_FAILING::of)
            .stream());
  }

  /** Another site may have no address on purpose. */
  private static Optional<String> missingAddress(NodeState node) {
    var tags = node.readings().tags();
    return node.leaderStatus()
        .filter(it -> it.duties().hasVirtualIp() && !node.readings().duties().hasVirtualIp())
        .filter(it -> it.tags().site().equals(tags.site()))
        .filter(_ -> !node.holdsLease() && !node.member().witness() && tags.mayLead())
        .map(it ->
            "cannot hold the virtual IP address of %s: virtual_ip is not set for this member"
                .formatted(it.node()));
  }
}
