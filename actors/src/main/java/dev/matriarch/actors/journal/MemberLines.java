package dev.matriarch.actors.journal;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The lines for members that become unreachable, and reachable again. */
final class MemberLines {
  /** An agent that restarts is back by then. */
  private static final Duration AFTER_CONTACT = Duration.ofSeconds(3);

  /** The hosts of a cluster do not boot at the same moment. */
  private static final Duration WITHOUT_CONTACT = Duration.ofSeconds(30);

  private final Map<NodeId, Lasting> unreachable = new HashMap<>();

  List<Line> news(NodeView view, Duration now) {
    var lines = new ArrayList<Line>();
    view.unreachable()
        .forEach((node, silence) -> {
          var patience = silence.last().isPresent() ? AFTER_CONTACT : WITHOUT_CONTACT;
          if (view.statusIfReachable(node).isEmpty()
              && unreachable.computeIfAbsent(node, _ -> new Lasting(patience)).isNews(true, now)) {
            lines.add(Line.warning("member %s is unreachable".formatted(node)));
          }
        });
    for (var node : List.copyOf(unreachable.keySet())) {
      if (view.statusIfReachable(node).isPresent()) {
        Optional.ofNullable(unreachable.remove(node))
            .filter(Lasting::wasLogged)
            .ifPresent(_ -> lines.add(Line.info("member %s is reachable again".formatted(node))));
      }
    }
    return lines;
  }
}
