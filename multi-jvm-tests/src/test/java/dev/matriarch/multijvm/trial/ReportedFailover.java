package dev.matriarch.multijvm.trial;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.text.DisplayText;
import java.util.Map;
import java.util.stream.Collectors;

/** The latest failover or switchover, as the cluster reports it. */
public final class ReportedFailover {
  private ReportedFailover() {}

  /** The latest entry in this node's {@code /failovers}. */
  public static JsonNode by(JvmNode node) {
    return last(node, "/failovers");
  }

  /**
   * Waits until the entry is complete, and checks that all nodes agree on it, as do the winner's
   * history, log and metrics.
   *
   * @param kind {@code fail-over} or {@code hand-over}
   * @return the entry, for further assertions
   */
  public static JsonNode of(TestCluster cluster, String kind, JvmNode from, JvmNode to) {
    cluster.await(
        "a complete " + kind,
        TestCluster.TIMEOUT,
        () -> by(to).path("state").asText().equals("complete"));
    var told = by(to);
    assertThat(told.path("kind").asText()).as("%s", told).isEqualTo(kind);
    assertThat(told.path("from").asText()).as("%s", told).isEqualTo(from.name());
    assertThat(told.path("to").asText()).as("%s", told).isEqualTo(to.name());
    assertThat(told.path("timeline").asInt()).as("%s", told).isEqualTo(cluster.timeline());
    for (var other : cluster.others(to)) {
      cluster.await(
          "%s tells the same as %s".formatted(other, to),
          TestCluster.TIMEOUT,
          () -> by(other).equals(told));
    }
    var cause = told.path("cause").asText();
    assertThat(last(to, "/history").toString()).contains(cause);
    assertThat(to.log()).anyMatch(it -> it.contains(line(told)));
    assertMeasured(to, told);
    return told;
  }

  private static JsonNode last(JvmNode node, String path) {
    var all = node.rest().json(path).orElseThrow();
    return all.path(all.size() - 1);
  }

  private static String line(JsonNode told) {
    var phases =
        told.path("phases_ms").properties().stream()
            .map(it -> "%s %s ms".formatted(DisplayText.phase(it.getKey()), it.getValue()))
            .collect(Collectors.joining(", "));
    return "%s to %s in term %s: %s; cause: %s; previous leader: %s"
        .formatted(
            Failover.displayedKind(told.path("kind").asText(), told.path("cause").asText()),
            told.path("to").asText(),
            told.path("term"),
            phases,
            DisplayText.cause(told.path("cause").asText()),
            told.path("from").asText());
  }

  private static void assertMeasured(JvmNode winner, JsonNode told) {
    var metrics = winner.rest().get("/metrics").body().lines().toList();
    assertThat(metrics)
        .filteredOn(it -> it.startsWith("matriarch_failover_info{"))
        .singleElement()
        .asString()
        .contains("kind=\"%s\"".formatted(told.path("kind").asText()))
        .contains("cause=\"%s\"".formatted(told.path("cause").asText()));
    assertThat(metrics)
        .filteredOn(it -> it.startsWith("matriarch_failover_phase_ms{"))
        .hasSize(told.path("phases_ms").size());
    for (Map.Entry<String, JsonNode> phase : told.path("phases_ms").properties()) {
      assertThat(metrics)
          .filteredOn(it -> it.contains("phase=\"%s\"".formatted(phase.getKey())))
          .singleElement()
          .asString()
          .endsWith(" " + phase.getValue());
    }
  }
}
