package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The health of the cluster as one node sees it, with advice for each problem.
 *
 * @param weight the highest severity; empty without conditions
 * @param headline a summary in a few words
 * @param concerns causes first
 */
public record HealthAssessment(
    Optional<Severity> weight, String headline, List<Condition> concerns) {

  public HealthAssessment {
    concerns = List.copyOf(concerns);
  }

  /**
   * Assesses the cluster's health.
   *
   * @param now on the host's clock since boot
   */
  public static HealthAssessment of(NodeView view, Limits limits, Duration now) {
    var concerns = ClusterConditions.of(view, limits, now);
    var severity = concerns.stream().map(Condition::severity).max(Comparator.naturalOrder());
    return new HealthAssessment(
        severity, headline(severity.orElse(Severity.NOTE), view, concerns), concerns);
  }

  private static String headline(Severity severity, NodeView view, List<Condition> concerns) {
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
      case 0 -> warnings == 1 ? "1 warning" : warnings + " warnings";
      case 1 -> unreachable.getFirst() + " is unreachable";
      default -> unreachable.size() + " members are unreachable";
    };
  }
}
