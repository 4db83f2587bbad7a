package dev.matriarch.multijvm.report;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.client.RoleWatch;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.report.picture.Span;
import dev.matriarch.multijvm.report.picture.SpanStyle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Polls every agent's role, for the timeline chart and to find the primary. */
public final class AgentRoles implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final List<JvmNode> nodes;
  private final RoleWatch<SpanStyle> watch;

  public AgentRoles(TestCluster cluster) {
    nodes = cluster.nodes();
    watch = new RoleWatch<>(nodes, node -> () -> look(node), _ -> PAUSE);
  }

  private static SpanStyle look(JvmNode node) {
    if (node.agentPid().isEmpty()) {
      return SpanStyle.DOWN;
    }
    return node.rest()
        .self()
        .map(it -> node.isWitness() ? SpanStyle.WITNESS : look(it))
        .orElse(SpanStyle.SILENT);
  }

  private static SpanStyle look(JsonNode self) {
    var state = self.path("state").asText();
    return switch (state) {
      case "running", "streaming", "in archive recovery" ->
          self.path("role").asText().equals("primary") ? SpanStyle.PRIMARY : replica(self);
      case "stopped", "crashed" -> SpanStyle.DOWN;
      default -> SpanStyle.BUSY;
    };
  }

  private static SpanStyle replica(JsonNode self) {
    return self.path("sync_standby").asBoolean() || self.path("quorum_standby").asBoolean()
        ? SpanStyle.SYNCHRONOUS
        : SpanStyle.REPLICA;
  }

  /** Of the nodes that report being the primary, the one that began to do so last. */
  public Optional<JvmNode> primary() {
    return nodes.stream()
        .flatMap(it -> watch.of(it.name()).reversed().stream().limit(1))
        .filter(it -> it.role() == SpanStyle.PRIMARY)
        .max(Comparator.comparingLong(RoleWatch.Period::asked))
        .flatMap(it -> nodes.stream().filter(node -> node.name().equals(it.node())).findFirst());
  }

  /** The roles of a node between two moments of {@link System#nanoTime}. */
  List<Span> spans(String node, long from, long until) {
    var own = watch.of(node);
    var spans = new ArrayList<Span>();
    for (var index = 0; index < own.size(); index++) {
      var period = own.get(index);
      var end = index + 1 < own.size() ? own.get(index + 1).asked() : until;
      if (end > from && period.asked() < until) {
        spans.add(
            new Span(period.role(), Math.max(from, period.asked()), Math.min(until, end), node));
      }
    }
    return spans;
  }

  @Override
  public void close() {
    watch.close();
  }
}
