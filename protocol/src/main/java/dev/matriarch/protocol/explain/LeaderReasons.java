package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.text.DisplayText;
import java.util.List;
import java.util.stream.Collectors;

/** Why a member is or is not the leader. */
final class LeaderReasons {
  private LeaderReasons() {}

  static Verdict of(ExplanationFacts cluster, NodeId node) {
    return cluster.leads(node)
        ? Verdict.yes(whyItLeads(cluster, node))
        : Verdict.no(whyItDoesNot(cluster, node));
  }

  private static String whyItLeads(ExplanationFacts cluster, NodeId node) {
    var term = cluster.record().map(ClusterRecord::term).orElse(0L);
    var how =
        cluster.isSelf(node)
            ? "it holds the lease for term %d (%s remaining)"
                .formatted(
                    term, DisplayText.duration(cluster.view().leaseUntil().minus(cluster.now())))
            : "it was elected in term %d and is sending heartbeats".formatted(term);
    var postgres =
        cluster
            .status(node)
            .map(it ->
                ExplanationFacts.serves(it)
                    ? (ExplanationFacts.isPrimary(it) ? "" : "; this is a standby cluster")
                    : notServing(cluster, it))
            .orElse("; its PostgreSQL state is unknown");
    var commits = cluster.status(node).flatMap(MemberStatus::trouble).map(it -> "; " + it);
    var store = cluster.storeFailure().filter(_ -> cluster.isSelf(node)).map(it -> "; " + it);
    var refusals =
        cluster
            .conditions(node)
            .filter(it -> it.severity() == Severity.ALARM || it.has(ConditionCode.OPERATION_FAILED))
            .map(it -> "; " + it.text())
            .collect(Collectors.joining());
    return how + postgres + commits.orElse("") + refusals + store.orElse("");
  }

  private static String notServing(ExplanationFacts cluster, MemberStatus status) {
    var state = "(%s, %s)".formatted(status.role().text(), status.state().text());
    return cluster
        .unmanaged(status)
        .map(it -> "; PostgreSQL does not accept writes %s, and %s".formatted(state, it))
        .orElse(
            "; PostgreSQL does not accept writes %s%s"
                .formatted(status.trouble().isPresent() ? "" : "yet ", state));
  }

  private static String whyItDoesNot(ExplanationFacts cluster, NodeId node) {
    var who =
        cluster
            .leader()
            .map(it -> it + " is the leader")
            .orElseGet(() -> "no leader is known to %s".formatted(cluster.view().self().node()));
    var lost =
        cluster.isSelf(node) && cluster.view().holdsLease() && !cluster.leads(node)
            ? "; its lease has expired"
            : "";
    var last =
        cluster.leader().isEmpty()
                && cluster.record().flatMap(ClusterRecord::elected).filter(node::equals).isPresent()
            ? "; it was the last leader"
            : "";
    var primary =
        cluster.status(node).filter(ExplanationFacts::isPrimary).isPresent()
            ? "; its PostgreSQL is still running as primary"
                + (cluster.view().pause() ? ", and the cluster is paused" : " and is being stopped")
            : "";
    var why = cluster.leader().isEmpty() ? cluster.tooFew().map(it -> "; " + it).orElse("") : "";
    var replaced =
        cluster.status(node).flatMap(MemberStatus::replacedAlive).map(it -> "; it " + it);
    // Without a leader, any problem of a member may be the cause.
    var problems =
        cluster
            .status(node)
            .filter(_ -> cluster.leader().isEmpty())
            .flatMap(MemberStatus::problems)
            .stream()
            .flatMap(List::stream)
            .map(it -> "; it " + it)
            .collect(Collectors.joining());
    return who + why + lost + last + primary + replaced.orElse("") + problems;
  }
}
