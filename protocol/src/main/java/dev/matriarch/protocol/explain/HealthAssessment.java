package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The health of the cluster as one node sees it, with advice for each problem.
 *
 * @param weight the highest severity of a condition or a member; empty if there is none
 * @param headline a summary in a few words
 * @param concerns causes first
 */
public record HealthAssessment(
    Optional<Severity> weight,
    String headline,
    List<Condition> concerns,
    SortedMap<NodeId, MemberHealth> members) {

  public HealthAssessment {
    concerns = List.copyOf(concerns);
  }

  /**
   * Assesses the cluster's health.
   *
   * @param now on the host's clock since boot
   * @param passesOwnChecks whether this member passes the health checks of its role, which can fail
   *     before there is a condition
   */
  public static HealthAssessment of(
      NodeView view, Limits limits, Duration now, boolean passesOwnChecks) {
    var concerns = ClusterConditions.of(view, limits, now);
    var cluster = ExplanationFacts.of(view, limits, now);
    var members = new TreeMap<NodeId, MemberHealth>();
    view.allMembers()
        .forEach(it -> members.put(it, MemberHealth.of(cluster, it, concerns, passesOwnChecks)));
    var severity =
        Stream.concat(
                concerns.stream().map(Condition::severity),
                members.values().stream().flatMap(it -> it.weight().stream()))
            .max(Comparator.naturalOrder());
    return new HealthAssessment(
        severity, headline(severity.orElse(Severity.NOTE), view, concerns), concerns, members);
  }

  private static String headline(Severity severity, NodeView view, List<Condition> concerns) {
    if (concerns.stream().anyMatch(it -> it.has(ConditionCode.CLUSTER_STOPPED))) {
      return "Stopped";
    }
    return switch (severity) {
      case NOTE -> "Healthy";
      case WARNING -> "Degraded: " + degradation(view, concerns);
      case ALARM -> "Writes are failing";
    };
  }

  /** The texts of other warnings are too long for a headline. */
  private static String degradation(NodeView view, List<Condition> concerns) {
    var unreachable =
        view.allMembers().stream().filter(it -> view.statusIfReachable(it).isEmpty()).toList();
    var warnings = concerns.stream().filter(it -> it.severity() == Severity.WARNING).count();
    return switch (unreachable.size()) {
      case 0 ->
          warnings == 0
              ? "a member is not healthy"
              : warnings == 1 ? "1 warning" : warnings + " warnings";
      case 1 -> unreachable.getFirst() + " is unreachable";
      default -> unreachable.size() + " members are unreachable";
    };
  }
}
