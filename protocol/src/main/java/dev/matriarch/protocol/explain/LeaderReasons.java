package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.List;
import java.util.stream.Collectors;

/** Why a member leads, or does not. */
final class LeaderReasons {
  private LeaderReasons() {}

  static Verdict of(ExplanationFacts scene, NodeId node) {
    return scene.leads(node)
        ? Verdict.yes(whyItLeads(scene, node))
        : Verdict.no(whyItDoesNot(scene, node));
  }

  private static String whyItLeads(ExplanationFacts scene, NodeId node) {
    var term = scene.record().map(ClusterRecord::term).orElse(0L);
    var how =
        scene.isSelf(node)
            ? "it holds the lease for term %d (%d ms remaining)"
                .formatted(term, scene.view().leaseUntil().minus(scene.now()).toMillis())
            : "it was elected in term %d and is sending heartbeats".formatted(term);
    var postgres =
        scene
            .status(node)
            .map(it ->
                ExplanationFacts.serves(it)
                    ? (ExplanationFacts.isPrimary(it) ? "" : "; this is a standby cluster")
                    : "; PostgreSQL does not accept writes yet (%s, %s)"
                        .formatted(it.role().text(), it.state().text()))
            .orElse("; its PostgreSQL state is unknown");
    var commits = scene.status(node).flatMap(MemberStatus::trouble).map(it -> "; " + it);
    var store = scene.storeFailure().filter(_ -> scene.isSelf(node)).map(it -> "; " + it);
    return how + postgres + commits.orElse("") + store.orElse("");
  }

  private static String whyItDoesNot(ExplanationFacts scene, NodeId node) {
    var who =
        scene
            .leader()
            .map(it -> it + " is the leader")
            .orElseGet(() -> "no leader is known to %s".formatted(scene.view().self().node()));
    var lost =
        scene.isSelf(node) && scene.view().holdsLease() && !scene.leads(node)
            ? "; its lease has expired"
            : "";
    var last =
        scene.leader().isEmpty()
                && scene.record().flatMap(ClusterRecord::elected).filter(node::equals).isPresent()
            ? "; it was the last leader"
            : "";
    var primary =
        scene.status(node).filter(ExplanationFacts::isPrimary).isPresent()
            ? "; its PostgreSQL is still running as primary and is being stopped"
            : "";
    var why = scene.leader().isEmpty() ? scene.tooFew().map(it -> "; " + it).orElse("") : "";
    var replaced = scene.status(node).flatMap(MemberStatus::replacedAlive).map(it -> "; it " + it);
    // Without a leader, any problem of a member may be the cause.
    var problems =
        scene
            .status(node)
            .filter(_ -> scene.leader().isEmpty())
            .flatMap(MemberStatus::problems)
            .stream()
            .flatMap(List::stream)
            .map(it -> "; it " + it)
            .collect(Collectors.joining());
    return who + why + lost + last + primary + replaced.orElse("") + problems;
  }
}
