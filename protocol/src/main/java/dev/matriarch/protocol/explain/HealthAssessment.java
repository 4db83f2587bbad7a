package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Collection;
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
    var headline = headline(severity.orElse(Severity.NOTE), cluster, concerns, members.values());
    return new HealthAssessment(severity, headline, concerns, members);
  }

  private static String headline(
      Severity severity,
      ExplanationFacts cluster,
      List<Condition> concerns,
      Collection<MemberHealth> members) {
    if (concerns.stream().anyMatch(it -> it.has(ConditionCode.CLUSTER_STOPPED))) {
      return "Stopped";
    }
    return switch (severity) {
      case NOTE -> "Healthy";
      case WARNING ->
          degradation(cluster, concerns, members)
              .map((cluster.view().pause() ? "Paused and degraded: " : "Degraded: ")::concat)
              .orElse("Paused");
      case ALARM -> "Writes are failing";
    };
  }

  /** Empty if a pause is the only warning. The texts of warnings are too long for a headline. */
  private static Optional<String> degradation(
      ExplanationFacts cluster, List<Condition> concerns, Collection<MemberHealth> members) {
    var unreachable =
        cluster.view().allMembers().stream()
            .filter(it -> cluster.currentStatus(it).isEmpty())
            .toList();
    var warnings =
        concerns.stream()
            .filter(it -> it.severity() == Severity.WARNING && !it.has(ConditionCode.PAUSED))
            .count();
    return switch (unreachable.size()) {
      case 0 ->
          warnings == 0
              ? Optional.of("a member is not healthy")
                  .filter(_ -> members.stream().anyMatch(it -> it.weight().isPresent()))
              : Optional.of(warnings == 1 ? "1 warning" : warnings + " warnings");
      case 1 -> Optional.of(unreachable.getFirst() + " is unreachable");
      default -> Optional.of(unreachable.size() + " members are unreachable");
    };
  }
}
