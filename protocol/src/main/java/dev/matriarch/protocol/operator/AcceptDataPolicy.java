package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.DataComparison;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Stream;

/** Whether a member's data may replace the cluster's. Problems are sentences for the operator. */
public final class AcceptDataPolicy {

  private AcceptDataPolicy() {}

  /**
   * Whether an earlier request has stored the change already. It must then be finished with the
   * same ID. In every other case a new ID is needed, because other members' data may have this one.
   */
  public static boolean isAccepted(NodeId self, ClusterRecord record, OfferedData data) {
    return !record.isPaused()
        && record
            .generation()
            .filter(it -> it.id() == data.generation() && it.holders().contains(self))
            .isPresent();
  }

  /** The problems that the member with the data sees in the cluster and in its own role. */
  public static List<String> problems(NodeView view, boolean ignoresUnreachable) {
    var problems = new ArrayList<>(beforePause(view, ignoresUnreachable));
    if (ofRecord(view).isPresent()) {
      return problems;
    }
    Request.ACCEPT_DATA.refusal(view.record().orElseThrow().mode()).ifPresent(problems::addFirst);
    problems.addAll(otherPrimaries(view));
    return problems;
  }

  /** The holder checks its own server directly; its status may still show pg_upgrade's. */
  public static List<String> otherPrimaries(NodeView view) {
    return view.allMembers().stream()
        .filter(it -> !it.equals(view.self().node()))
        .filter(it ->
            view.statusIfReachable(it).filter(heard -> heard.role() == PgRole.PRIMARY).isPresent())
        .map("PostgreSQL is running as primary on %s. Stop it with pg_ctl."::formatted)
        .toList();
  }

  /** The problems that pausing the cluster and stopping its primary would leave. */
  public static List<String> beforePause(NodeView view, boolean ignoresUnreachable) {
    var problems = new ArrayList<>(ofHolder(view));
    if (ofRecord(view).isPresent()) {
      return problems;
    }
    var record = view.record().orElseThrow();
    var reachable =
        view.allMembers().stream().filter(it -> view.statusIfReachable(it).isPresent()).toList();
    if (!record.isMajority(Set.copyOf(reachable))) {
      problems.add("a majority of the members is unreachable. Start their agents.");
    }
    for (var member : view.allMembers()) {
      if (!reachable.contains(member)) {
        problems.addAll(ofUnreachable(member, record, ignoresUnreachable));
      }
    }
    return problems;
  }

  /** Only the agent beside a primary can stop it, so a running primary is moved to this member. */
  public static Optional<SwitchoverRequest> switchover(NodeView view) {
    var self = view.self().node();
    // A switchover could be refused for the sake of data that is about to be discarded, such as a
    // logical slot. This failover names the leader, so it is never forced.
    var kind = SwitchoverRequest.Kind.FAILOVER;
    return view.leader()
        .filter(it -> !it.equals(self))
        .filter(it ->
            view.statusIfReachable(it).filter(heard -> heard.role() == PgRole.PRIMARY).isPresent())
        .map(it -> new SwitchoverRequest(kind, Optional.of(it), Optional.of(self)));
  }

  /** Empty once only the local server prevents new data from being accepted. */
  public static Optional<String> pauseObstacle(NodeView view, boolean ignoresUnreachable) {
    return problems(view, ignoresUnreachable).stream()
        .findFirst()
        .or(() ->
            Optional.of("the agent has not entered the pause").filter(_ -> !view.self().paused()));
  }

  /** The problems that do not depend on the other members. */
  public static List<String> ofHolder(NodeView view) {
    if (ofRecord(view).isPresent()) {
      return List.of(ofRecord(view).get());
    }
    var problems = new ArrayList<>(ofRole(view.self()));
    if (StandbyCluster.isIn(view.record().orElseThrow().config())) {
      problems.add("the data of a standby cluster cannot be replaced");
    }
    return List.copyOf(problems);
  }

  private static Optional<String> ofRecord(NodeView view) {
    var record = view.record().filter(it -> it.systemIdentifier().isPresent());
    if (record.isEmpty()) {
      return Optional.of("the cluster has not been initialized");
    }
    return Request.RESTORE.refusal(record.get().mode(), record.get().backend());
  }

  private static List<String> ofRole(MemberStatus self) {
    if (self.postgres().isEmpty()) {
      return List.of("%s is a witness, and has no data".formatted(self.node()));
    }
    var problems = new ArrayList<String>();
    if (!self.tags().mayLead()) {
      problems.add(
          "%s cannot become the leader: %s"
              .formatted(
                  self.node(), self.tags().imposedBecause().orElse("it has the tag nofailover")));
    }
    if (self.rebuilding().isPresent()) {
      problems.add(
          "%s is being reinitialized or rewound. Wait until that has ended."
              .formatted(self.node()));
    }
    return List.copyOf(problems);
  }

  private static List<String> ofUnreachable(NodeId member, ClusterRecord record, boolean ignored) {
    if (MajorityRecovery.lastLeader(record).equals(Optional.of(member))) {
      return List.of(
          "%s was the last leader and is unreachable, so it may still be running as primary. Start its agent. If its host is lost for good, run `matriarch recover-majority` first."
              .formatted(member));
    }
    return ignored
        ? List.of()
        : List.of(
            "%s is unreachable. Start its agent, or use --ignore-unreachable to continue without it."
                .formatted(member));
  }

  /** The problem of the stopped data itself. */
  public static Optional<String> problem(NodeId self, OfferedData data) {
    return data.isShutDown()
        ? Optional.empty()
        : Optional.of(
            "the data of %s was not shut down cleanly. Start PostgreSQL on it, let the recovery finish, and stop it with pg_ctl."
                .formatted(self));
  }

  /** The problems of all holders' checks, and of their data in comparison with the first one's. */
  public static List<String> ofHolders(SequencedMap<NodeId, DataComparison> checks) {
    var fingerprints = new LinkedHashMap<NodeId, String>();
    checks.forEach(
        (holder, check) -> check.fingerprint().ifPresent(it -> fingerprints.put(holder, it)));
    return Stream.concat(
            checks.values().stream().flatMap(it -> it.problems().stream()),
            differences(fingerprints).stream())
        .distinct()
        .toList();
  }

  /** The members that move their data aside, and need the binaries for the new data. */
  public static List<ClusterReport.Member> cloned(
      ClusterReport cluster, List<ClusterReport.Member> holders) {
    return cluster.only(it -> !holders.contains(it) && !it.isWitness()).members();
  }

  /** One problem for each holder whose data differs from that of the first. */
  public static List<String> differences(SequencedMap<NodeId, String> fingerprints) {
    var first = fingerprints.firstEntry();
    return fingerprints.entrySet().stream()
        .filter(it -> !it.getValue().equals(first.getValue()))
        .map(it ->
            "the data of %s (%s) differs from that of %s (%s). Leave %1$s out; it is then cloned."
                .formatted(it.getKey(), it.getValue(), first.getKey(), first.getValue()))
        .toList();
  }
}
