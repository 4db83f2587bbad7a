package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** What the loss of each site would mean, and whether commits are on two sites. */
public final class SiteReasons {
  /**
   * One site.
   *
   * @param survivable whether the cluster would have a leader without it
   */
  public record Site(String name, List<NodeId> members, Verdict survivable) {}

  private SiteReasons() {}

  /** The last known site of each member, reachable or not; empty text for one without. */
  static Map<NodeId, String> sites(NodeView view) {
    var sites = new TreeMap<NodeId, String>();
    for (var node : view.allMembers()) {
      view.statusIfReachable(node)
          .or(() -> Optional.ofNullable(view.unreachable().get(node)).flatMap(Silence::last))
          .ifPresent(it -> sites.put(node, it.tags().site().orElse("")));
    }
    return sites;
  }

  static List<Site> of(ExplanationFacts cluster) {
    var bySite = new TreeMap<String, List<NodeId>>();
    sites(cluster.view())
        .forEach((node, site) -> bySite.computeIfAbsent(site, _ -> new ArrayList<>()).add(node));
    bySite.remove("");
    return cluster.record().stream()
        .flatMap(record ->
            bySite.entrySet().stream()
                .map(it ->
                    new Site(it.getKey(), it.getValue(), loss(cluster, record, it.getValue()))))
        .toList();
  }

  private static Verdict loss(ExplanationFacts cluster, ClusterRecord record, List<NodeId> lost) {
    Predicate<NodeId> remains = it -> !lost.contains(it) && cluster.status(it).isPresent();
    var voters = record.voters();
    var votes = voters.stores().keySet().stream().filter(remains).count();
    if (record.hasVoters() && votes < voters.majority()) {
      return Verdict.no(
          "no quorum would remain (%d of %d members, %d required)"
              .formatted(votes, voters.stores().size(), voters.majority()));
    }
    var quorum = record.hasVoters() ? "" : ", provided that etcd keeps its quorum";
    if (cluster.leader().filter(remains).isPresent()) {
      return Verdict.yes("%s would remain the leader%s".formatted(cluster.leader().get(), quorum));
    }
    for (var set : record.sync().stream().toList()) {
      var copies = set.members().stream().map(Incarnation::node).filter(remains).count();
      if (copies < set.readQuorum()) {
        return Verdict.no(
            "too few members of the synchronous set {%s} would remain (%d, %d required)"
                .formatted(ExplanationFacts.names(set.members()), copies, set.readQuorum()));
      }
    }
    var hasCandidate =
        cluster.view().members().values().stream()
            .anyMatch(
                it -> remains.test(it.node()) && it.postgres().isPresent() && it.tags().mayLead());
    return hasCandidate
        ? Verdict.yes("a member on another site could be elected" + quorum)
        : Verdict.no("no member on another site may be promoted");
  }

  /**
   * Whether each commit is stored on two sites before it is acknowledged; empty if {@code
   * synchronous_cross_site} does not ask for that, or there is no leader.
   */
  public static Optional<Verdict> commits(NodeView view, Explanation.Limits limits) {
    var policy = limits.synchronous();
    if (policy.mode() == SyncMode.OFF || !policy.placement().rule().spansSites()) {
      return Optional.empty();
    }
    return view.leader()
        .map(it -> commits(view, policy, policy.placement().around(it, sites(view))));
  }

  private static Verdict commits(NodeView view, SyncPolicy policy, Placement placement) {
    var set =
        view.record()
            .flatMap(ClusterRecord::sync)
            .filter(placement::isOnTwoSites)
            .filter(it ->
                it.members().stream()
                    .map(Incarnation::node)
                    .anyMatch(node ->
                        placement.isRemote(node) && view.statusIfReachable(node).isPresent()));
    if (set.isPresent()) {
      return Verdict.yes("Each commit is stored on two sites");
    }
    var why =
        placement.home().isEmpty()
            ? "the leader has no site in its configuration file"
            : "no synchronous standby is available outside site " + placement.home();
    return Verdict.no(
        (policy.with(placement).requiresTwoSites()
                ? "Commits are blocked: "
                : "Commits are stored on one site only: ")
            + why);
  }
}
