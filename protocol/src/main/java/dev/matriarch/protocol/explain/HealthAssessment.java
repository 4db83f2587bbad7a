package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The health of the cluster as one node sees it, with advice for each problem.
 *
 * @param headline a summary in a few words
 * @param concerns the most severe first
 */
public record HealthAssessment(Severity weight, String headline, List<Concern> concerns) {

  /** The severity of a concern. */
  public enum Severity {
    /** Healthy. */
    WELL,
    /** For information only. */
    NOTE,
    /** Degraded: the cluster works, but is more vulnerable to the next failure. */
    WARNING,
    /** Writes fail. */
    ALARM
  }

  /**
   * A problem or an unusual condition.
   *
   * @param member the affected member; empty for the whole cluster
   * @param text a sentence without a final period
   * @param advice what the operator should do, if anything
   */
  public record Concern(
      Severity weight, Optional<NodeId> member, String text, Optional<String> advice) {}

  public HealthAssessment {
    concerns = List.copyOf(concerns);
  }

  /**
   * Assesses the cluster's health.
   *
   * @param now on the host's clock since boot
   */
  public static HealthAssessment of(NodeView view, Limits limits, Duration now) {
    var cluster = ExplanationFacts.of(view, limits, now);
    var concerns =
        HealthIssues.of(cluster).stream()
            .sorted(Comparator.comparing(Concern::weight).reversed())
            .toList();
    var severity = concerns.isEmpty() ? Severity.WELL : concerns.getFirst().weight();
    return new HealthAssessment(severity, headline(severity, view, concerns), concerns);
  }

  private static String headline(Severity severity, NodeView view, List<Concern> concerns) {
    return switch (severity) {
      case WELL, NOTE -> "Healthy";
      case WARNING -> "Degraded: " + degradation(view, concerns);
      case ALARM -> "Writes are failing";
    };
  }

  /** The texts of other warnings are too long for a headline. */
  private static String degradation(NodeView view, List<Concern> concerns) {
    var unreachable =
        view.allMembers().stream().filter(it -> view.statusIfReachable(it).isEmpty()).toList();
    var warnings = concerns.stream().filter(it -> it.weight() == Severity.WARNING).count();
    return switch (unreachable.size()) {
      case 0 -> warnings == 1 ? "1 warning" : warnings + " warnings";
      case 1 -> unreachable.getFirst() + " is unreachable";
      default -> unreachable.size() + " members are unreachable";
    };
  }
}
