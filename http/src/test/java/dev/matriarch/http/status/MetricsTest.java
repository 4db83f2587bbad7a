package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.etcd.PatroniFailover;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class MetricsTest {
  private static final Pattern SAMPLE =
      Pattern.compile("([a-z_]+)\\{scope=\"main\",name=\"db2\"[^}]*} (-?[0-9]+(\\.[0-9]+)?)");

  private static final Set<String> COUNTERS =
      Set.of(
          "patroni_xlog_location",
          "patroni_xlog_received_location",
          "patroni_xlog_replayed_location",
          "matriarch_unreplicated_periods_total",
          "matriarch_suspicions_cleared_total",
          "matriarch_failovers_total");

  @Test
  void everyMetricHasItsNameHelpTypeAndLabels() {
    var page = Metrics.page(Views.IDENTITY, Views.replica().picture());
    var names = samples(page).keySet();
    assertThat(names)
        .contains(
            "patroni_version",
            "patroni_postgres_running",
            "patroni_postmaster_start_time",
            "patroni_primary",
            "patroni_xlog_location",
            "patroni_standby_leader",
            "patroni_replica",
            "patroni_sync_standby",
            "patroni_quorum_standby",
            "patroni_xlog_received_location",
            "patroni_xlog_replayed_location",
            "patroni_xlog_replayed_timestamp",
            "patroni_xlog_paused",
            "patroni_postgres_streaming",
            "patroni_postgres_in_archive_recovery",
            "patroni_postgres_server_version",
            "patroni_cluster_unlocked",
            "patroni_failsafe_mode_is_active",
            "patroni_failsafe_mode_enabled",
            "patroni_failsafe_member",
            "patroni_postgres_timeline",
            "patroni_dcs_last_seen",
            "patroni_pending_restart",
            "patroni_is_paused",
            "patroni_postgres_state",
            "patroni_failover_priority",
            "matriarch_condition",
            "matriarch_disk_free_bytes",
            "matriarch_disk_size_bytes",
            "matriarch_term",
            "matriarch_lease_remaining_seconds",
            "matriarch_commits_failing_seconds",
            "matriarch_members_heard",
            "matriarch_members_joined",
            "matriarch_successor",
            "matriarch_wal_at_risk_bytes",
            "matriarch_rehearsal_failed",
            "matriarch_heartbeat_gap_max_seconds",
            "matriarch_voter_save_seconds",
            "matriarch_suspicions_cleared_total",
            "matriarch_failovers_total");
    for (var name : names) {
      var type = COUNTERS.contains(name) ? " counter\n" : " gauge\n";
      assertThat(page).contains("# HELP " + name + " ").contains("# TYPE " + name + type);
    }
  }

  @Test
  void thePhasesOfTheLastFailoverAreExported() {
    var views = Views.leader().failovers(Views.log(Views.won(5), Views.won(7)));
    var page = Metrics.page(Views.IDENTITY, views.picture());
    assertThat(page)
        .contains("matriarch_failovers_total{scope=\"main\",name=\"db2\"} 2\n")
        .contains("# TYPE matriarch_failover_phase_ms gauge\n")
        .contains(phase("suspected", 12))
        .contains(phase("waited", 50))
        .contains(phase("fenced", 18))
        .contains(phase("chosen", 9))
        .contains(phase("promoted", 85))
        .contains(phase("attached", 210))
        .doesNotContain("canvassed");
    assertThat(Metrics.page(Views.IDENTITY, Views.leader().picture()))
        .contains("matriarch_failovers_total{scope=\"main\",name=\"db2\"} 0\n")
        .doesNotContain("matriarch_failover_phase_ms");
  }

  @Test
  void theLastFailoverHasItsKindAndItsCauseWithoutParticulars() {
    var views = Views.leader().failovers(Views.log(Views.won(5)));
    assertThat(Metrics.page(Views.IDENTITY, views.picture()))
        .contains("# TYPE matriarch_failover_info gauge\n")
        .contains(
            "matriarch_failover_info{scope=\"main\",name=\"db2\",kind=\"hand-over\",from=\"db2\","
                + "to=\"db1\",cause=\"the leader handed over: no commit has succeeded for 10 s\"}"
                + " 1\n");
    assertThat(Metrics.page(Views.IDENTITY, Views.leader().picture()))
        .doesNotContain("matriarch_failover_info");
  }

  @Test
  void onlyAnUnplannedChangeOfTheLeaderHasAnAgeAndASwitchoverDoesNotEndIt() {
    var lost = promotion(Views.DB1, false, "the leader is lost", Optional.of("host unreachable"));
    var planned =
        promotion(
            Views.DB1, true, "the leader handed over: " + Departure.REQUESTED, Optional.empty());
    var reelected = promotion(Views.DB2, false, "the leader is lost", Optional.empty());

    assertThat(pageAfter(lost, planned))
        .contains(
            "matriarch_failover_age_seconds{scope=\"main\",name=\"db2\",from=\"db1\",to=\"db2\","
                + "timeline=\"3\",reason=\"the leader was lost (host unreachable)\"} 7\n");
    assertThat(pageAfter(Views.won(5)))
        .contains("reason=\"the leader stepped down: no commit has succeeded for 10 s\"}");
    assertThat(pageAfter(planned, reelected)).doesNotContain("matriarch_failover_age_seconds");
  }

  @Test
  void aFailoverToPatroniHasAnAgeBesideThatOfThisMembersOwn() {
    var now = Views.leader().picture().orElseThrow().now();
    var seen = new PatroniFailover(Views.DB2, Views.DB1, now.minusSeconds(3));
    var views = Views.leader().failovers(Views.log(Views.won(5))).sawPatroniWin(seen);

    assertThat(Metrics.page(Views.IDENTITY, views.picture()))
        .containsOnlyOnce("# TYPE matriarch_failover_age_seconds")
        .contains(
            "reason=\"the leader stepped down",
            "from=\"db2\",reason=\"Patroni took over\",to=\"db1\"} 3\n");
  }

  private static String pageAfter(Failover... won) {
    return Metrics.page(Views.IDENTITY, Views.leader().failovers(Views.log(won)).picture());
  }

  private static Failover promotion(
      NodeId from, boolean released, String cause, Optional<String> evidence) {
    return new Failover(
        5,
        3,
        Optional.of(from),
        Views.DB2,
        released,
        cause,
        1,
        new TreeMap<>(Map.of(FailoverPhase.PROMOTED, Duration.ofMillis(85))),
        Views.leader().picture().orElseThrow().now().minusSeconds(7),
        Failover.State.COMPLETE,
        evidence);
  }

  @Test
  void onlyAPrimaryThatLacksItsSynchronousStandbyReportsUnreplicatedCommits() {
    assertThat(
            List.of(
                Views.leader().alone("quorum"),
                Views.leader().sync("quorum"),
                Views.leader(),
                Views.replica().alone("quorum")))
        .map(it -> Metrics.page(Views.IDENTITY, it.picture()))
        .map(it -> it.contains("matriarch_commits_unreplicated{scope=\"main\",name=\"db2\"} 1"))
        .containsExactly(true, false, false, false);
  }

  @Test
  void theLikelySuccessorIsExported() {
    assertThat(Metrics.page(Views.IDENTITY, Views.replica().picture()))
        .contains("matriarch_successor{scope=\"main\",name=\"db2\"} 1\n")
        .contains("matriarch_successor_info{scope=\"main\",name=\"db2\",successor=\"db2\"} 1\n");
    assertThat(Metrics.page(Views.IDENTITY, Views.replica().pause().picture()))
        .contains("matriarch_successor{scope=\"main\",name=\"db2\"} 0\n")
        .doesNotContain("matriarch_successor_info");
  }

  @Test
  void aFailedRehearsalIsReportedAndLeavesNoSuccessor() {
    assertThat(Metrics.page(Views.IDENTITY, Views.replica().picture()))
        .contains("matriarch_rehearsal_failed{scope=\"main\",name=\"db2\"} 0\n");
    var failed = new Rehearsal(true, Optional.empty(), Optional.of("permission denied"));
    var picture = Views.replica().rehearsal(failed).picture();
    assertThat(Metrics.page(Views.IDENTITY, picture))
        .contains("matriarch_rehearsal_failed{scope=\"main\",name=\"db2\"} 1\n")
        .contains("matriarch_successor{scope=\"main\",name=\"db2\"} 0\n");
    assertThat(Json.write(ClusterJson.cluster(picture.orElseThrow())))
        .contains(
            "\"rehearsal_failure\": \"cannot be promoted: permission denied\"",
            "\"rehearsal\": \"failed\"");
  }

  private static String phase(String phase, int ms) {
    return "matriarch_failover_phase_ms{scope=\"main\",name=\"db2\",phase=\"%s\"} %d\n"
        .formatted(phase, ms);
  }

  @Test
  void aReplicaExportsItsReceivedAndReplayedWal() {
    var views = Views.replica().received("2/1").replayed("1/FFFFFFFF").sync("on");
    assertThat(samples(Metrics.page(Views.IDENTITY, views.picture())))
        .containsEntry("patroni_version", 100.0)
        .containsEntry("patroni_replica", 1.0)
        .containsEntry("patroni_primary", 0.0)
        .containsEntry("patroni_xlog_location", 0.0)
        .containsEntry("patroni_xlog_received_location", 8_589_934_593.0)
        .containsEntry("patroni_xlog_replayed_location", 8_589_934_591.0)
        .containsEntry("patroni_sync_standby", 1.0)
        .containsEntry("patroni_postgres_streaming", 1.0)
        .containsEntry("patroni_postgres_timeline", 3.0)
        .containsEntry("patroni_postgres_server_version", 150_012.0)
        .containsEntry("patroni_postgres_state", 5.0)
        .containsEntry("patroni_cluster_unlocked", 0.0)
        .containsEntry("patroni_dcs_last_seen", 1_772_360_402.0)
        .containsEntry("matriarch_term", 7.0)
        .containsEntry("matriarch_members_joined", 1.0)
        .containsEntry("matriarch_lease_remaining_seconds", 0.0);
  }

  @Test
  void synchronousRolesAreExported() {
    assertThat(samples(Metrics.page(Views.IDENTITY, Views.replica().sync("quorum").picture())))
        .containsEntry("patroni_sync_standby", 0.0)
        .containsEntry("patroni_quorum_standby", 1.0);
    for (var views :
        List.of(
            Views.leader().sync("quorum"),
            Views.replica().sync("quorum").state(PgState.STOPPED),
            Views.replica().sync("quorum").incarnation(1),
            Views.replica())) {
      assertThat(samples(Metrics.page(Views.IDENTITY, views.picture())))
          .containsEntry("patroni_sync_standby", 0.0)
          .containsEntry("patroni_quorum_standby", 0.0);
    }
  }

  @Test
  void theLeaderExportsItsPositionAndItsRemainingLease() {
    assertThat(samples(Metrics.page(Views.IDENTITY, Views.leader().pause().picture())))
        .containsEntry("patroni_primary", 1.0)
        .containsEntry("patroni_replica", 0.0)
        .containsEntry("patroni_xlog_location", (double) Views.LEADER_LSN.bytes())
        .containsEntry("patroni_xlog_received_location", 0.0)
        .containsEntry("patroni_is_paused", 1.0)
        .containsEntry("matriarch_lease_remaining_seconds", 3.0);
  }

  @Test
  void beforeTheFirstStatusTheStateIsUnknown() {
    assertThat(samples(Metrics.page(Views.IDENTITY, Optional.empty())))
        .containsEntry("patroni_postgres_state", -1.0)
        .containsEntry("patroni_postgres_running", 0.0)
        .containsEntry("patroni_cluster_unlocked", 1.0);
  }

  /** Scripts extract the value by its position in the line. */
  @Test
  void scriptsFindTheLinesAsPatroniWritesThem() {
    var views = Views.replica().received("2/1").replayed("1/FFFFFFFF");
    assertThat(Metrics.page(Views.IDENTITY, views.picture()).lines())
        .contains("patroni_version{scope=\"main\",name=\"db2\"} 000100")
        .contains("patroni_replica{scope=\"main\",name=\"db2\"} 1")
        .contains("patroni_xlog_received_location{scope=\"main\",name=\"db2\"} 8589934593");
  }

  @Test
  void namesThatWouldBreakALineAreQuoted() {
    var odd = new Identity("0.1.0", "a\"b\\c", Views.DB2);
    assertThat(Metrics.page(odd, Optional.empty()))
        .contains("patroni_replica{scope=\"a\\\"b\\\\c\",name=\"db2\"} 0\n");
  }

  @Test
  void aPrimaryThatDoesNotCommitShowsForHowLong() {
    var status = new WritePathStatus(Duration.ofMillis(2500), Optional.of("no commit"));
    var sick = Views.leader().writing(status).picture();
    assertThat(samples(Metrics.page(Views.IDENTITY, sick)))
        .containsEntry("matriarch_commits_failing_seconds", 2.5);
    assertThat(samples(Metrics.page(Views.IDENTITY, Views.leader().picture())))
        .containsEntry("matriarch_commits_failing_seconds", 0.0);
  }

  private static Map<String, Double> samples(String page) {
    var samples = new LinkedHashMap<String, Double>();
    for (var line : page.lines().filter(it -> !it.matches("#.*|.*_info\\{.*")).toList()) {
      var matcher = SAMPLE.matcher(line);
      assertThat(matcher.matches()).as(line).isTrue();
      samples.put(matcher.group(1), Double.valueOf(matcher.group(2)));
    }
    return samples;
  }

  @Test
  void patronisCertificateExpiryIsThatOfTheRestApi() {
    var expiry =
        Map.of(
            "restapi.certfile",
            Instant.ofEpochSecond(1_900_000_000),
            "cluster.tls.cafile",
            Instant.EPOCH);

    assertThat(Metrics.page(Views.IDENTITY, Optional.empty(), Optional.empty(), expiry))
        .containsPattern("(?m)^patroni_restapi_certificate_expiry\\{.*} 1900000000$");
  }
}
