package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.http.Views;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.replacement.ResponseJson;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The alerts and the dashboard that come with the program. */
class MonitoringTest {
  private static final Path SHIPPED = Path.of("../deploy/src/main/dist/monitoring");
  private static final Path DOCS = Path.of("../docs");
  private static final Path PROMTOOL = Path.of("/usr/bin/promtool");
  private static final Pattern METRIC = Pattern.compile("\\b(?:patroni|matriarch)_[a-z_]+");
  private static final Pattern ALERT = Pattern.compile("alert: (\\w+)");
  private static final Pattern MANUAL = Pattern.compile("manual: (\\S+)#(\\S+)");

  private static String text(Path file) throws IOException {
    return Files.readString(file);
  }

  @ParameterizedTest
  @ValueSource(strings = {"alerts.yml", "grafana.json"})
  void everyMetricThatTheyNameExists(String file) throws IOException {
    var views =
        Views.leader()
            .failovers(Views.log(Views.won(5)))
            .backup(BackupStatusTest.DAMAGED)
            .poolers(PoolerReport.State.OPEN)
            .slots(ReplicationSlot.physical("db2", Optional.empty()));
    var there =
        (Metrics.page(Views.IDENTITY, views.picture())
                + Metrics.page(
                    Views.IDENTITY,
                    Views.replica().trouble("no such file").picture(),
                    Optional.empty(),
                    Map.of("restapi.certfile", Instant.EPOCH)))
            .lines()
            .filter(it -> it.startsWith("# TYPE "))
            .map(it -> it.split(" ", 4)[2])
            .collect(Collectors.toSet());
    var named =
        METRIC
            .matcher(text(SHIPPED.resolve(file)))
            .results()
            .map(it -> it.group())
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(named).hasSizeGreaterThan(8).isSubsetOf(there);
  }

  @Test
  void eachAlertNamesItsPlaceInTheManualWhichNamesIt() throws IOException {
    var alerts = text(SHIPPED.resolve("alerts.yml"));
    var names = ALERT.matcher(alerts).results().map(it -> it.group(1)).toList();
    var places = MANUAL.matcher(alerts).results().toList();
    assertThat(places).hasSameSizeAs(names);
    for (var place : places) {
      var headings =
          text(DOCS.resolve(place.group(1)))
              .lines()
              .filter(it -> it.startsWith("#"))
              .map(it -> it.replaceFirst("^#+ ", "").toLowerCase(Locale.ROOT))
              .map(it -> it.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'));
      assertThat(headings).contains(place.group(2));
    }
    assertThat(
            Pattern.compile("(?m)^\\| `(Matriarch\\w+)`")
                .matcher(text(DOCS.resolve("production/monitoring.md")))
                .results()
                .map(it -> it.group(1)))
        .containsExactlyInAnyOrderElementsOf(names);
  }

  @Test
  void everyConditionThatTheAlertsNameExists() throws IOException {
    assertThat(
            Pattern.compile("code=~?\"([^\"]+)")
                .matcher(text(SHIPPED.resolve("alerts.yml")))
                .results()
                .flatMap(it -> Stream.of(it.group(1).split("\\|"))))
        .contains("member_unreachable", "quorum_at_risk")
        .isSubsetOf(Stream.of(ConditionCode.values()).map(ConditionCode::text).toList());
  }

  @Test
  void theManualListsEachConditionWithItsSeverityInTheOrderOfDisplay() throws IOException {
    var rows =
        Pattern.compile("(?m)^\\| `(\\w+)` \\| (\\w+) \\| \\S")
            .matcher(text(DOCS.resolve("reference/conditions.md")))
            .results()
            .map(it -> it.group(1) + " " + it.group(2));
    assertThat(rows)
        .containsExactlyElementsOf(
            Stream.of(ConditionCode.values())
                .map(it -> it.text() + " " + it.of("").severity().text())
                .toList());
  }

  @Test
  void theMetricTheRestApiAndTheOverviewShowTheSameCondition() {
    var snapshot = Views.replica().trouble("no such file").picture().orElseThrow();
    var member = snapshot.view().self().node();
    assertThat(Metrics.page(Views.IDENTITY, Optional.of(snapshot)))
        .containsOnlyOnce(
            "code=\"not_replicating\",severity=\"warning\",member=\"%s\"} 1".formatted(member));
    var overview = ResponseJson.tree(Overview.of(Views.IDENTITY, snapshot.view(), snapshot.now()));
    assertThat(overview.at("/cluster/conditions").findValuesAsText("text"))
        .contains(member + ": no such file")
        .isEqualTo(overview.at("/wellbeing/concerns").findValuesAsText("text"));
  }

  @Test
  void prometheusTakesTheAlertsAndTheyFireWhenTheyShould() throws Exception {
    promtool("check", "rules", SHIPPED.resolve("alerts.yml").toString());
    promtool(
        "test",
        "rules",
        "src/test/resources/monitoring/alerts-test.yml",
        "src/test/resources/monitoring/condition-alerts-test.yml",
        "src/test/resources/monitoring/connection-alerts-test.yml",
        "src/test/resources/monitoring/event-alerts-test.yml",
        "src/test/resources/monitoring/restore-alerts-test.yml");
  }

  @Test
  void prometheusTakesTheQueriesOfTheDashboard(@TempDir Path folder) throws Exception {
    var dashboard = new ObjectMapper().readTree(text(SHIPPED.resolve("grafana.json")));
    var queries = dashboard.findValuesAsText("expr");
    assertThat(queries).hasSizeGreaterThan(8);
    var rules =
        queries.stream()
            .map(it -> "{alert: Query, expr: '%s'}".formatted(it))
            .collect(Collectors.joining(", ", "groups: [{name: queries, rules: [", "]}]"));
    promtool("check", "rules", Files.writeString(folder.resolve("rules.yml"), rules).toString());
  }

  private static void promtool(String... arguments) throws Exception {
    assumeThat(PROMTOOL)
        .as("promtool of Debian's package prometheus, which deploy/verify installs")
        .isExecutable();
    var command = new ArrayList<>(List.of(PROMTOOL.toString()));
    command.addAll(List.of(arguments));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
  }
}
