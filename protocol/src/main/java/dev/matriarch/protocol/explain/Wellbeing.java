package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Whether a cluster is well, as one node sees it, and what to do if not.
 *
 * @param headline a few words
 * @param concerns the weightiest first
 */
public record Wellbeing(Weight weight, String headline, List<Concern> concerns) {

  /** How much something matters. */
  public enum Weight {
    /** Nothing is to be done. */
    WELL,
    /** Good to know. */
    NOTE,
    /** It works, and the next failure may cost more. */
    WARNING,
    /** Writes fail. */
    ALARM
  }

  /**
   * One thing that is not as it should be, or not as usual.
   *
   * @param member whom it is about; empty: the cluster
   * @param text a sentence without a dot
   * @param advice what to do; empty: wait, or nothing
   */
  public record Concern(
      Weight weight, Optional<NodeId> member, String text, Optional<String> advice) {}

  public Wellbeing {
    concerns = List.copyOf(concerns);
  }

  /**
   * Judges {@code view}.
   *
   * @param now on the host's clock since boot
   */
  public static Wellbeing of(NodeView view, Limits limits, Duration now) {
    var scene = ExplanationFacts.of(view, limits, now);
    var concerns =
        HealthIssues.of(scene).stream()
            .sorted(Comparator.comparing(Concern::weight).reversed())
            .toList();
    var weight = concerns.isEmpty() ? Weight.WELL : concerns.getFirst().weight();
    return new Wellbeing(weight, headline(weight, view, concerns), concerns);
  }

  private static String headline(Weight weight, NodeView view, List<Concern> concerns) {
    return switch (weight) {
      case WELL, NOTE -> "Healthy";
      case WARNING -> "Degraded: " + degradation(view, concerns);
      case ALARM -> "Writes are failing";
    };
  }

  /** The texts of other warnings are too long for a headline. */
  private static String degradation(NodeView view, List<Concern> concerns) {
    var unreachable = view.everybody().stream().filter(it -> view.heard(it).isEmpty()).toList();
    var warnings = concerns.stream().filter(it -> it.weight() == Weight.WARNING).count();
    return switch (unreachable.size()) {
      case 0 -> warnings == 1 ? "1 warning" : warnings + " warnings";
      case 1 -> unreachable.getFirst() + " is unreachable";
      default -> unreachable.size() + " members are unreachable";
    };
  }
}
