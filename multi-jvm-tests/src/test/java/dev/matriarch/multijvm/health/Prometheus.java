package dev.matriarch.multijvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Prometheus on the clients' host, with the shipped rules. It ends with the cluster. */
final class Prometheus {
  static final String FAILOVER = "MatriarchFailover";

  /** Once a rule has fired, its pending alerts count if they are due in time. */
  private static final boolean QUICK = Boolean.getBoolean("health.quick");

  private final Rest api;
  private final Set<String> fired = new HashSet<>();

  Prometheus(WatchedCluster watched) {
    var cluster = watched.cluster();
    var directory = cluster.directory("prometheus");
    UncheckedFiles.write(
        directory.resolve("prometheus.yml"),
        cluster
            .node(1)
            .operate("print-config", "prometheus")
            .replace(
                "/etc/prometheus/matriarch-",
                Distribution.program().resolve("../../monitoring").normalize() + "/"));
    var place = new Place("127.0.0.1", 0, 9090, 0, watched.clientsHost());
    new Launch(
            List.of(
                "prometheus",
                "--config.file=prometheus.yml",
                "--storage.tsdb.path=data",
                "--web.listen-address=" + place.rest()))
        .inside(place.namespace())
        .from(directory)
        .start(cluster.logs().resolve("prometheus.log"));
    api = new Rest(place);
    Await.until(
        "a sample of each member",
        TestCluster.TIMEOUT,
        () ->
            api.json("/api/v1/query?query=sum(up)")
                .filter(it -> it.at("/data/result/0/value/1").asInt() == cluster.nodes().size())
                .isPresent());
  }

  /**
   * The alerts above the severity info that fire. That of a failover outlasts the fault on purpose,
   * and counts only while it reports the old leader as unreachable.
   *
   * @param withPending also the pending ones of fast rules, which would give the next fault a head
   *     start
   */
  List<Complaint> alerts(Instant deadline, boolean withPending) {
    var found = new ArrayList<Complaint>();
    for (var rule : rules()) {
      var name = rule.path("name").asText();
      var wait = Duration.ofSeconds(rule.path("duration").asLong());
      assertThat(rule.path("lastError").asText()).as(name).isEmpty();
      for (var alert : rule.path("alerts")) {
        var state = alert.path("state").asText();
        var severity = alert.at("/labels/severity").asText();
        var due = Instant.parse(alert.path("activeAt").asText()).plus(wait);
        var fires = state.equals("firing");
        if (fires) {
          fired.add(name);
        }
        var counts =
            fires
                || (withPending
                    ? wait.compareTo(Comparison.LIMIT) < 0
                    : QUICK && fired.contains(name) && due.isBefore(deadline));
        var summary = alert.at("/annotations/summary").asText();
        var isPast = name.equals(FAILOVER) && !summary.contains("member_unreachable");
        if (counts && !isPast && !severity.equals("info")) {
          found.add(
              new Complaint(
                  severity.equals("critical"), "%s %s: %s".formatted(name, state, summary)));
        }
      }
    }
    return found;
  }

  private JsonNode rules() {
    var answers = new ArrayList<JsonNode>();
    Await.until(
        "an answer from Prometheus",
        TestCluster.TIMEOUT,
        () -> api.json("/api/v1/rules").map(answers::add).isPresent());
    return answers.getFirst().requiredAt("/data/groups/0/rules");
  }
}
