package dev.matriarch.multijvm.health;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.health.Client.Attempt;
import dev.matriarch.multijvm.health.Client.Service;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What new connections from the clients' host get from one member, and its health checks.
 *
 * @param checks the HTTP status of each path; 0 without a response
 */
record MemberView(String name, Attempt direct, Attempt pooled, Map<String, Integer> checks) {
  static MemberView of(Scene scene, JvmNode node) {
    var checks = new TreeMap<String, Integer>();
    for (var path : List.of("/primary", "/replica", "/health", "/pgbouncer")) {
      checks.put(path, scene.watched.rest(node).get(path).status());
    }
    return new MemberView(
        node.name(), scene.direct(node).attempt(), scene.pooled(node).attempt(), checks);
  }

  boolean servesFully() {
    return pooled.commits()
        && (direct.isStandby() ? direct.service() == Service.READS : direct.commits());
  }

  /** The checks that a client contradicts. A member without an agent fails all of them. */
  Stream<String> wrongChecks(boolean hasPrimary) {
    var expected =
        new TreeMap<>(
            Map.of(
                "/primary",
                direct.commits(),
                "/replica",
                direct.isStandby(),
                "/health",
                direct.reads()));
    // Without a primary, PgBouncer is meant to take clients and hold them.
    if (hasPrimary) {
      expected.put("/pgbouncer", pooled.commits());
    }
    return checks.entrySet().stream()
        .filter(it ->
            it.getValue() != 0 && Objects.equals(expected.get(it.getKey()), it.getValue() != 200))
        .map(it -> "%s of %s is %d".formatted(it.getKey(), name, it.getValue()));
  }

  /** Whether a load balancer keeps the sessions on both ports. */
  boolean isInRotation() {
    return passes("/health") && passes("/pgbouncer") && (passes("/primary") || passes("/replica"));
  }

  private boolean passes(String path) {
    return checks.getOrDefault(path, 0) == 200;
  }
}
