package dev.matriarch.http.status;

import static dev.matriarch.protocol.status.pooler.PoolerReport.State.OPEN;
import static dev.matriarch.protocol.status.pooler.PoolerReport.State.PAUSED;
import static dev.matriarch.protocol.status.pooler.PoolerReport.State.PAUSING;
import static dev.matriarch.protocol.status.pooler.PoolerReport.State.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.replacement.ResponseJson;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code /pgbouncer}, the field in {@code /cluster}, and the metric. */
class PgBouncerStatusTest {
  private static final String GAUGE = "matriarch_pgbouncer_routing";

  private static int status(Views views, String query) {
    return HealthTable.status("/pgbouncer", Query.parse(query), views.picture());
  }

  private static String metrics(Views views) {
    return Metrics.page(Views.IDENTITY, views.picture());
  }

  /** A pause must not take it out of the load balancer: all members pause at the same time. */
  @ParameterizedTest
  @EnumSource
  void everyProcessMustRoute(PoolerReport.State second) {
    var views = Views.replica().poolers(OPEN, second);
    var routes = second != UNAVAILABLE;

    assertThat(status(views, "")).isEqualTo(routes ? 200 : 503);
    assertThat(metrics(views))
        .contains(GAUGE + "{scope=\"main\",name=\"db2\"} %d\n".formatted(routes ? 1 : 0));
  }

  @Test
  void theLocalServerAndTheLeaderDoNotMatter() {
    assertThat(status(Views.leader().poolers(OPEN), "")).isEqualTo(200);
    assertThat(status(Views.replica().state(PgState.STOPPED).leaderless().poolers(PAUSED), ""))
        .isEqualTo(200);
  }

  @Test
  void aMemberWithoutPgBouncerFailsAndHasNoMetric() {
    assertThat(status(Views.leader(), "")).isEqualTo(503);
    assertThat(HealthTable.status("/pgbouncer", Query.parse(""), Optional.empty())).isEqualTo(503);
    assertThat(metrics(Views.leader())).doesNotContain(GAUGE);
  }

  @Test
  void maintenanceFailsTheCheckButRaisesNoAlert() {
    var views = Views.replica().poolers(OPEN).maintenance(Views.DB2);

    assertThat(status(views, "")).isEqualTo(503);
    assertThat(metrics(views)).contains(GAUGE + "{scope=\"main\",name=\"db2\"} 1\n");
    assertThat(status(views.maintenance(Views.DB3), "")).isEqualTo(200);
  }

  @Test
  void tagsSelectMembers() {
    var views = Views.replica().poolers(OPEN).tags(Map.of("zone", "a"));

    assertThat(status(views, "tag_zone=a")).isEqualTo(200);
    assertThat(status(views, "tag_zone=b")).isEqualTo(503);
  }

  @Test
  void theClusterListsTheStateOfEachProcess() {
    var views = Views.replica().poolers(OPEN, PAUSING, PAUSED, UNAVAILABLE);
    JsonNode cluster = ResponseJson.tree(ClusterJson.cluster(views.picture().orElseThrow()));

    assertThat(cluster.findValues("pgbouncer"))
        .map(JsonNode::toString)
        .containsExactly("[\"open\",\"pausing\",\"paused\",\"unavailable\"]");
  }

  @Test
  void theClusterDescribesTheProcessesOnceAllHaveAnswered() {
    var silent = new PoolerReport(UNAVAILABLE, 0);
    var old = silent.withProgram(Optional.of(new PoolerReport.Program("1.18.0", false)));

    assertThat(processes(old, old.withClients(Optional.of(0))))
        .containsExactly(
            """
            [{"version":"1.18.0","prepared_statements":false},\
            {"version":"1.18.0","prepared_statements":false,"clients":0}]\
            """);
    assertThat(processes(old, silent)).isEmpty();
  }

  private static List<String> processes(PoolerReport... reports) {
    var snapshot = Views.replica().poolers(List.of(reports)).picture().orElseThrow();
    JsonNode cluster = ResponseJson.tree(ClusterJson.cluster(snapshot));
    return cluster.findValues("pgbouncer_processes").stream().map(JsonNode::toString).toList();
  }

  @Test
  void aMemberThatStaysCutOffFromThePrimaryFails() {
    var views = Views.replica().poolers(OPEN).missing(Views.DB1);
    assertThat(status(views, "")).isEqualTo(200);
    assertThat(status(views.missingPrimary(), "")).isEqualTo(503);
  }
}
