package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.BootstrapData;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.stream.Collectors;

/** Why the cluster has no leader, as one node sees it. */
public final class Outage {
  private Outage() {}

  /**
   * Returns the reason as one line, from the same facts as {@link Explanation}.
   *
   * @param now on the host's clock since boot
   */
  public static String reason(NodeView view, Limits limits, Duration now) {
    var silent =
        view.configured().stream()
            .filter(it -> view.statusIfReachable(it).isEmpty())
            .map(Object::toString)
            .collect(Collectors.joining(", "));
    return why(view, limits, now) + (silent.isEmpty() ? "" : "; unreachable: " + silent);
  }

  private static String why(NodeView view, Limits limits, Duration now) {
    var cluster = ExplanationFacts.of(view, limits, now);
    var self = view.self().node();
    // Whether the others can take the key in etcd is known only to them.
    if (cluster.storeObstacle().isPresent()) {
      return cluster
          .storeFailure()
          .orElseGet(() ->
              "%s cannot acquire the leader key: %s"
                  .formatted(self, CandidateReasons.of(cluster, self).because()));
    }
    if (view.record().isEmpty()) {
      var reachable =
          view.configured().stream().flatMap(it -> view.statusIfReachable(it).stream()).toList();
      return "the cluster has not been bootstrapped yet"
          + BootstrapData.obstacle(self, reachable)
              .filter(_ -> view.self().role() != PgRole.PRIMARY)
              .map(it -> "; " + it)
              .orElse("");
    }
    var tooFew = cluster.tooFew();
    if (tooFew.isPresent()) {
      return tooFew.get();
    }
    var heard =
        Explanation.of(view, limits, now).members().stream()
            .filter(it -> view.statusIfReachable(it.node()).isPresent())
            .toList();
    var able = heard.stream().filter(it -> it.candidate().holds()).toList();
    return able.isEmpty()
        ? heard.stream()
            .map(it -> "%s cannot be elected: %s".formatted(it.node(), it.candidate().because()))
            .collect(Collectors.joining("; "))
        : able.stream()
            .map(it -> it.node().value())
            .collect(Collectors.joining(" or ", "", " can be elected"));
  }
}
