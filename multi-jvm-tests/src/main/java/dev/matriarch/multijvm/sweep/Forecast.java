package dev.matriarch.multijvm.sweep;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** The leader's failover forecast, as {@code matriarch list} shows it. */
record Forecast(TestCluster cluster, JvmNode leader) {
  /**
   * Members report once a second, so the leader then knows their positions after the last write.
   */
  private static final Duration SETTLED = Duration.ofSeconds(3);

  /** Waits until the forecast of an idle cluster no longer changes. */
  JvmNode awaitSuccessor() {
    var named = new ArrayList<>(List.of(Optional.<JvmNode>empty()));
    var since = new AtomicLong();
    Await.until(
        "a forecast that keeps naming one successor",
        TestCluster.TIMEOUT,
        () -> {
          var now = successor();
          if (!now.equals(named.getLast())) {
            named.add(now);
            since.set(System.nanoTime());
          }
          return now.isPresent() && System.nanoTime() - since.get() > SETTLED.toNanos();
        },
        () -> read().toString());
    return named.getLast().orElseThrow();
  }

  void awaitOtherThan(JvmNode node) {
    Await.until(
        "a forecast that names another successor than " + node,
        TestCluster.TIMEOUT,
        () -> successor().filter(it -> !it.equals(node)).isPresent(),
        () -> read().toString());
  }

  private Optional<JvmNode> successor() {
    var name = read().path("successor").asText();
    return cluster.nodes().stream().filter(it -> it.name().equals(name)).findFirst();
  }

  private JsonNode read() {
    return leader.rest().json("/cluster").orElse(MissingNode.getInstance()).path("if_leader_lost");
  }
}
