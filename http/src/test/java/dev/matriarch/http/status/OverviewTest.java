package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.server.Service;
import dev.matriarch.replacement.ResponseJson;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** The overview is never greener than {@code list} and the health checks. */
class OverviewTest {
  private static final List<String> WEIGHTS = List.of("well", "note", "warning", "alarm");

  @Test
  void noStateIsShownGreenerThanItIs() {
    var seen = new HashSet<String>();
    for (var seed = 0; seed < 5000; seed++) {
      var snapshot = anyState(new Random(seed));
      var health = health(snapshot);
      var cluster = ClusterJson.cluster(snapshot);
      var context = "seed %d: %s".formatted(seed, health);
      for (var condition : cluster.conditions().orElseThrow()) {
        assertThat(rank(health))
            .as(context)
            .isGreaterThanOrEqualTo(WEIGHTS.indexOf(condition.severity()));
      }
      assertThat(health.path("headline").asText().equals("Healthy"))
          .as(context)
          .isEqualTo(rank(health) < WEIGHTS.indexOf("warning"));
      for (var member : cluster.members()) {
        var shown = health.path("members").path(member.name());
        seen.add(shown.path("weight").asText() + " " + shown.path("link").asText());
        assertThat(rank(health)).as(context).isGreaterThanOrEqualTo(rank(shown));
        checkLink(shown, member, cluster, context);
        if (rank(shown) == 0) {
          checkGreen(member, cluster, snapshot, context);
        }
      }
      if (snapshot.holdsLock()
          && !passes("/primary", snapshot)
          && !passes("/standby-leader", snapshot)) {
        assertThat(health.path("headline").asText()).as(context).isEqualTo("Writes are failing");
      }
    }
    assertThat(seen)
        .contains(
            "well none",
            "well streaming",
            "well indirect",
            "warning streaming",
            "warning broken",
            "alarm none");
  }

  @Test
  void aClusterTakesBackupsAlsoWhileItsLeaderReportsNone() {
    var view = Views.replica().backup(BackupStatusTest.DAMAGED).view();
    assertThat(view.leader().flatMap(view::statusIfReachable).orElseThrow().backup()).isEmpty();

    assertThat(Overview.of(Views.IDENTITY, view, Views.LEASE_END))
        .containsEntry("takes_backups", true);
    assertThat(Overview.of(Views.IDENTITY, Views.replica().view(), Views.LEASE_END))
        .containsEntry("takes_backups", false);
  }

  @Test
  void theLeaderOfAPausedClusterIsRedWhilePostgresIsDown() {
    var health = health(Views.leader().pause().state(PgState.CRASHED).picture().orElseThrow());
    assertThat(health.path("headline").asText()).isEqualTo("Writes are failing");
    assertThat(health.at("/members/db1/weight").asText()).isEqualTo("alarm");
    assertThat(health.at("/members/db1/state").asText()).isEqualTo("crashed");
  }

  @Test
  void aViewThatIsNoLongerRenewedIsNotCurrent() {
    var snapshot = Views.replica().picture().orElseThrow();
    assertThat(Overview.isCurrent(snapshot.view(), snapshot.now())).isTrue();
    assertThat(Overview.isCurrent(snapshot.view(), snapshot.now().plusMinutes(1))).isFalse();
  }

  private static void checkLink(
      JsonNode shown, ClusterReport.Member member, ClusterReport cluster, String context) {
    switch (shown.path("link").asText()) {
      case "streaming" -> {
        assertThat(member.state()).as(context).isEqualTo("streaming");
        assertThat(cluster.leader()).as(context).isPresent();
      }
      case "broken" ->
          assertThat(shown.path("state").asText()).as(context).isNotIn("running", "streaming");
      default -> {}
    }
  }

  private static void checkGreen(
      ClusterReport.Member member, ClusterReport cluster, NodeSnapshot snapshot, String context) {
    assertThat(member.replicates() || (member.leads() && member.isRunning())).as(context).isTrue();
    assertThat(cluster.conditions().orElseThrow())
        .as(context)
        .filteredOn(it -> !it.severity().equals("note"))
        .noneMatch(it -> it.member().equals(Optional.of(member.name())))
        .noneMatch(it -> member.leads() && it.severity().equals("alarm"));
    if (member.name().equals(snapshot.view().self().node().value())) {
      assertThat(passes("/health", snapshot)).as(context).isTrue();
    }
  }

  /** A healthy member with up to three changes. */
  private static NodeSnapshot anyState(Random random) {
    List<UnaryOperator<Views>> changes =
        List.of(
            it -> it.state(any(random, PgState.values())),
            it -> it.role(any(random, PgRole.values())),
            it ->
                it.replicationState(
                    any(random, new String[] {"", "waiting", "in archive recovery"})),
            it -> it.detail(InstanceDetail.NONE.with(any(random, Service.values()))),
            it -> it.trouble("no commit has succeeded for 9 s"),
            it -> it.tags(Map.of("nostream", true)),
            it -> it.received("0/1").told("1/0"),
            it -> it.reporting(any(random, ConditionCode.values()).of("has a problem")),
            it -> it.sync("quorum"),
            it -> it.alone("quorum"),
            it -> it.silent(Views.DB3),
            it -> it.holdsLease(false).leaderless(),
            Views::hanging,
            Views::pause,
            Views::pendingRestart,
            Views::withoutRecord,
            Views::withEtcd);
    var views = random.nextBoolean() ? Views.leader() : Views.replica();
    if (random.nextBoolean()) {
      views = views.allStreaming();
    }
    for (var left = random.nextInt(4); left > 0; left--) {
      views = changes.get(random.nextInt(changes.size())).apply(views);
    }
    var beforeLeaseEnd = Duration.ofSeconds(random.nextInt(-1, 6));
    return views.pictureAt(Views.LEASE_END.minus(beforeLeaseEnd)).orElseThrow();
  }

  private static <T> T any(Random random, T[] values) {
    return values[random.nextInt(values.length)];
  }

  private static JsonNode health(NodeSnapshot snapshot) {
    return ResponseJson.tree(Overview.of(Views.IDENTITY, snapshot.view(), snapshot.now()))
        .path("wellbeing");
  }

  private static int rank(JsonNode judged) {
    return WEIGHTS.indexOf(judged.required("weight").asText());
  }

  private static boolean passes(String path, NodeSnapshot snapshot) {
    return HealthTable.status(path, Query.parse(""), Optional.of(snapshot)) == 200;
  }
}
