package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.http.LiveServer;
import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.protocol.golden.Golden;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.Progress;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StatusApiTest {
  private static final InstanceDetail PRIMARY_DETAIL =
      new InstanceDetail(
          Optional.of("2026-03-01 10:11:12.131415+00:00"),
          Optional.of(1_772_359_872.131415),
          Optional.empty(),
          Optional.empty(),
          false,
          List.of(Views.sender(Views.DB2), Views.sender(Views.DB3)),
          List.of());

  private static final InstanceDetail REPLICA_DETAIL =
      new InstanceDetail(
          Optional.of("2026-03-01 10:11:12.131415+00:00"),
          Optional.of(1_772_359_872.131415),
          Optional.of("2026-03-01 10:20:00.000001+00:00"),
          Optional.of(1_772_360_400.000001),
          false,
          List.of(),
          List.of());

  @Test
  void thePrimaryReportsItsPositionAndItsWalSenders() throws IOException {
    assertGolden(
        "patroni-primary.json",
        body("/patroni", Views.leader().detail(PRIMARY_DETAIL).tags(Map.of("zone", "a"))));
  }

  @Test
  void aReplicaReportsItsReceivedAndReplayedWal() throws IOException {
    var tags = Map.<String, Object>of("zone", "a", "clonefrom", true, "priority", 2);
    assertGolden(
        "patroni-replica.json",
        body(
            "/patroni",
            Views.replica().detail(REPLICA_DETAIL).tags(tags).sync("on").pendingRestart()));
  }

  @Test
  void aReplicaThatReplayedNoCommitReportsNull() throws IOException {
    assertGolden(
        "patroni-replica-new.json",
        body("/patroni", Views.replica().sync("quorum").replicationState("").pause()));
  }

  @Test
  void aStoppedNodeReportsNoStaleValues() throws IOException {
    var stopped =
        Views.replica()
            .detail(REPLICA_DETAIL)
            .state(PgState.STOPPED)
            .role(PgRole.DEMOTED)
            .leaderless();
    assertGolden("patroni-stopped.json", body("/patroni", stopped));
  }

  @Test
  void anAgentReportsItsIdentityBeforeItsFirstStatus() throws IOException {
    assertGolden("patroni-unknown.json", text(answer("GET", "/patroni", Optional.empty())));
  }

  @Test
  void theClusterListsEachMemberWithItsLag() throws IOException {
    var views = Views.replica().replayed("0/5000000").received("0/5000100").pendingRestart();
    assertGolden("cluster.json", body("/cluster", views));
  }

  @Test
  void aMemberThatStreamsLagsByWhatTheLeaderHadWhenItWasLookedAt() {
    assertThat(body("/cluster", Views.replica().told("0/4000200").replayed("0/4000148")))
        .contains("\"replay_lsn\": \"0/4000148\", \"replay_lag\": 184");
  }

  @Test
  void scheduledActionsAreShownButAreNotPartOfTheConfiguration() {
    var config =
        Map.<String, Object>of(
            "ttl",
            5,
            "scheduled_switchover",
            Map.of("at", "2027-03-14T02:00:00+01:00", "from", "db1", "to", "db2"));
    var restart = Map.<String, Object>of("schedule", "2027-03-14T03:00:00+01:00");
    var views = Views.replica().config(config).scheduledRestart(restart);
    assertThat(body("/cluster", views))
        .contains(
            "\"scheduled_restart\": {\"schedule\": \"2027-03-14T03:00:00+01:00\"}",
            "\"scheduled_switchover\": {\"at\": \"2027-03-14T02:00:00+01:00\", \"from\": \"db1\","
                + " \"to\": \"db2\"}");
    assertThat(body("/patroni", views))
        .contains("\"scheduled_restart\": {\"schedule\": \"2027-03-14T03:00:00+01:00\"}");
    assertThat(body("/config", views)).isEqualTo("{\"ttl\": 5}");
  }

  @Test
  void theClusterWithoutALeaderKnowsNoLag() throws IOException {
    assertGolden("cluster-leaderless.json", body("/cluster", Views.replica().leaderless()));
  }

  @Test
  void aLeaseThatRanOutMakesNoLeader() {
    var late = new NodeSnapshot(Views.leader().view(), Views.LEASE_END);
    assertThat(Json.write(ClusterJson.cluster(late))).doesNotContain("\"leader\"");
    assertThat(StatusJson.of(Views.IDENTITY, Optional.of(late), Optional.empty()).clusterUnlocked())
        .isTrue();
  }

  @Test
  void synchronousStandbysAreNamedSo() throws IOException {
    assertGolden("cluster-sync.json", body("/cluster", Views.replica().sync("on").pause()));
    assertThat(body("/cluster", Views.replica().sync("quorum")))
        .contains("\"role\": \"quorum_standby\"");
  }

  @Test
  void aMemberThatIsNotHeardKeepsItsRowAndClaimsNothing() throws IOException {
    assertGolden(
        "cluster-silent.json", body("/cluster", Views.replica().leaderless().silent(Views.DB1)));
    assertThat(body("/cluster", Views.replica().silent(Views.DB1)))
        .as("its beats are heard")
        .contains("\"role\": \"leader\", \"state\": \"running\"");
  }

  @Test
  void aMemberThatIsBeingRebuiltReportsItsProgress() {
    var begun = new Rebuilding(true, Views.DB1, "diverged", Rebuilding.Amount.UNKNOWN);
    assertThat(body("/cluster", Views.replica().rebuilding(begun)))
        .contains("\"state\": \"rewinding\"")
        .contains("\"progress\": {\"from\": \"db1\", \"because\": \"diverged\"}");
    var copy = new Rebuilding(false, Views.DB1, "no data", new Rebuilding.Amount(1000, 3000));
    assertThat(body("/cluster", Views.replica().rebuilding(copy)))
        .contains("\"state\": \"creating replica\"")
        .contains("\"copied_bytes\": 1000, \"total_bytes\": 3000, \"percent\": 33}");
    var replay =
        new Rebuilding.Amount(1, 4, new Rebuilding.Restore("20270104-183000F", true))
            .with(Optional.of(Duration.ofSeconds(90)));
    assertThat(body("/cluster", Views.replica().rebuilding(copy.with(replay))))
        .contains(
            "\"remaining_seconds\": 90, \"backup\": \"20270104-183000F\", \"replaying_wal\":"
                + " true}");
  }

  @Test
  void aLeaderThatHasLostTheLeaseIsNoStandby() {
    var late = new NodeSnapshot(Views.leader().sync("quorum").view(), Views.LEASE_END);
    assertThat(Json.write(ClusterJson.cluster(late)))
        .contains("\"name\": \"db1\", \"role\": \"replica\"");
  }

  @Test
  void aReinitializedMemberIsNotShownAsSynchronous() {
    assertThat(body("/cluster", Views.replica().sync("on").incarnation(7)))
        .doesNotContain("standby");
    assertThat(body("/patroni", Views.replica().sync("on").incarnation(7)))
        .doesNotContain("standby");
  }

  @Test
  void onlyAReplicaThatRunsSaysThatItIsSynchronous() {
    assertThat(body("/patroni", Views.replica().sync("quorum")))
        .contains("\"quorum_standby\": true")
        .doesNotContain("sync_standby");
    for (var other :
        List.of(
            Views.replica().sync("quorum").state(PgState.STARTING),
            Views.replica().sync("quorum").role(PgRole.PRIMARY),
            Views.leader().sync("quorum"))) {
      assertThat(body("/patroni", other)).doesNotContain("standby");
    }
  }

  @Test
  void theHistoryHasARowForEachTimelineThatEnded() throws IOException {
    var first = entry(1, 1, "0/0", "db1", "cluster made");
    var second = entry(4, 2, "0/3000060", "db2", "db1 fell silent");
    var third = entry(7, 5, "0/5000000", "db1", "switchover");
    assertGolden(
        "history.json", body("/history", Views.replica().history(List.of(first, second, third))));
  }

  @Test
  void aHistoryWhoseBeginningIsGoneStartsWithTheParent() {
    var row = entry(4, 3, "0/3000060", "db2", "db1 fell silent");
    assertThat(body("/history", Views.replica().history(List.of(row))))
        .startsWith("[[2, 50331744, \"db1 fell silent\", ");
  }

  @Test
  void aHistoryEntryWithoutATimeMakesAShortRow() {
    var row = new HistoryEntry(2, 2, new Lsn(7), Views.DB2, Optional.empty(), "why");
    assertThat(body("/history", Views.replica().history(List.of(row))))
        .isEqualTo("[[1, 7, \"why\"]]");
  }

  @Test
  void thereIsNoHistoryWithoutARecord() {
    assertThat(body("/history", Views.replica().withoutRecord())).isEqualTo("[]");
    assertThat(body("/history", Views.replica())).isEqualTo("[]");
  }

  @Test
  void theOverviewHasTheCauseOfAFailoverForProgramsAndForPeople() {
    var first = entry(1, 1, "0/0", "db1", "a new cluster");
    var second = entry(4, 2, "0/3000060", "db2", "the leader handed over");
    var released = Optional.of(new FailoverSummary(true, 1, "complete", Map.of()));
    var picture =
        Views.leader()
            .history(List.of(first, second.withSummary(released)))
            .picture()
            .orElseThrow();
    assertThat(Json.write(Overview.of(Views.IDENTITY, picture.view(), picture.now())))
        .contains("\"cause\": \"the leader handed over\"")
        .contains("\"cause_text\": \"the leader stepped down\"", "\"kind_text\": \"switchover\"");
  }

  @Test
  void failoversHaveTheirPhases() throws IOException {
    var first = entry(1, 1, "0/0", "db1", "a new cluster");
    var second = entry(4, 2, "0/3000060", "db2", "the leader is lost");
    var third = entry(7, 3, "0/5000000", "db1", "the leader handed over");
    var views = Views.leader().history(List.of(first, second, third));
    assertGolden("failovers.json", body("/failovers", views.failovers(Views.log(Views.won(7)))));
    assertThat(body("/failovers", views.failovers(FailoverLog.EMPTY)))
        .as("the record does not tell them yet, and another node has won")
        .contains("\"cause\": \"the leader handed over\"")
        .doesNotContain("phases_ms");
    var measured = Views.won(7).summary();
    var stored =
        new FailoverSummary(
            measured.released(),
            measured.ballots(),
            measured.state(),
            new TreeMap<>(measured.phasesMs()));
    var told = third.withSummary(Optional.of(stored));
    assertGolden("failovers.json", body("/failovers", views.history(List.of(first, second, told))));
    assertThat(body("/failovers", Views.replica())).isEqualTo("[]");
    assertThat(answer("GET", "/failovers", Optional.empty()).status()).isEqualTo(503);
  }

  @Test
  void everyMemberIsExplained() throws IOException {
    assertGolden("explain.json", body("/explain", Views.replica().sync("quorum")));
    var sources = LiveServer.sources(() -> Optional.of(Views.leader().view()));
    var answer = ask(sources, "GET", "/explain", "format=text");
    assertThat(answer.content().orElseThrow().form()).isEqualTo(Answer.Form.PLAIN);
    assertGolden("explain.txt", text(answer).strip());
    assertThat(answer("GET", "/explain", Optional.empty()).status()).isEqualTo(503);
  }

  @Test
  void theConfigurationIsTheRecords() throws IOException {
    var config =
        Map.<String, Object>of(
            "ttl",
            5,
            "synchronous_mode",
            false,
            "maximum_lag_on_failover",
            1_048_576L,
            "postgresql",
            Map.of("parameters", Map.of("max_connections", "100")),
            "note",
            "\u00fcber");
    assertGolden("config.json", body("/config", Views.replica().config(config)));
  }

  @Test
  void withoutARecordThereIsNoConfiguration() {
    assertThat(get("/config", Views.replica().withoutRecord()).status()).isEqualTo(502);
    assertThat(answer("GET", "/config", Optional.empty()).status()).isEqualTo(502);
  }

  @Test
  void clusterAndHistoryAreUnavailableBeforeTheFirstStatus() {
    assertThat(answer("GET", "/cluster", Optional.empty()).status()).isEqualTo(503);
    assertThat(answer("GET", "/history", Optional.empty()).status()).isEqualTo(503);
    assertThat(answer("GET", "/metrics", Optional.empty()).status()).isEqualTo(200);
  }

  @Test
  void anUnknownPathIsAHealthCheckThatFails() {
    var answer = get("/nonsense", Views.leader());
    assertThat(answer.status()).isEqualTo(503);
    assertThat(text(answer)).isEqualTo(body("/patroni", Views.leader()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/patroni/", "/patroni/any/thing", "//patroni"})
  void theFirstSegmentChoosesTheHandler(String path) {
    assertThat(get(path, Views.leader()).status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/patronix", "/x/patroni", "/PATRONI", "/livenessx", ""})
  void otherFirstSegmentsAreHealthChecks(String path) {
    assertThat(get(path, Views.leader()).status()).isEqualTo(503);
  }

  @ParameterizedTest
  @ValueSource(strings = {"POST", "PUT", "PATCH", "DELETE", "TRACE", "FOO"})
  void callsThatAreNotKnownAreNotImplemented(String method) {
    for (var path : List.of("/restart", "/config", "/primary", "/nonsense")) {
      assertThat(answer(method, path, Optional.of(Views.leader().view())).status()).isEqualTo(501);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"HEAD", "OPTIONS"})
  void probesGetAStatusLineByTheHealthTableWhateverThePath(String method) {
    var view = Optional.of(Views.leader().view());
    assertThat(answer(method, "/primary", view)).isEqualTo(Answer.statusOnly(true));
    for (var path : List.of("/patroni", "/metrics", "/cluster")) {
      assertThat(answer(method, path, view)).as(path).isEqualTo(Answer.statusOnly(false));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET", "HEAD", "OPTIONS"})
  void livenessAndReadinessAreStatusLinesToo(String method) {
    var leader = Optional.of(Views.leader().view());
    assertThat(answer(method, "/liveness", leader)).isEqualTo(Answer.statusOnly(true));
    assertThat(answer(method, "/readiness", leader)).isEqualTo(Answer.statusOnly(true));
    assertThat(answer(method, "/readiness", Optional.of(Views.replica().leaderless().view())))
        .isEqualTo(Answer.statusOnly(false));
  }

  /** The last sample showed a lag of 16 MB; the limit of {@code /readiness} is 1 MB. */
  @ParameterizedTest
  @CsvSource({
    "GET, /replica, lag=1MB",
    "OPTIONS, /replica, lag=1MB",
    "GET, /readiness, ''",
    "HEAD, /readiness, ''"
  })
  void aReplicaThatSeemsToLagIsLookedAtAgain(String method, String path, String query) {
    var views = Views.replica().replayed("0/4000148");
    assertThat(status(method, path, query, views, () -> progress("0/4FFFFFF", "0/5000148")))
        .isEqualTo(200);
    assertThat(status(method, path, query, views, () -> progress("0/4FFFFFF", "0/6000000")))
        .as("the leader has written more since")
        .isEqualTo(503);
    assertThat(status(method, path, query, views, Optional::empty))
        .as("PostgreSQL does not answer")
        .isEqualTo(503);
  }

  @Test
  void postgresIsNotQueriedIfTheLagCannotChangeTheResponse() {
    Supplier<Optional<Progress>> never =
        () -> {
          throw new AssertionError("PostgreSQL was asked");
        };
    var lags = Views.replica().replayed("0/4000148");
    assertThat(status("GET", "/replica", "lag=1MB", Views.replica(), never)).isEqualTo(200);
    assertThat(status("GET", "/replica", "", lags, never)).isEqualTo(200);
    assertThat(status("GET", "/primary", "lag=1MB", lags, never)).isEqualTo(503);
    assertThat(status("GET", "/readiness", "", lags.replicationState(""), never)).isEqualTo(503);
  }

  private static Optional<Progress> progress(String replayed, String leaderEnd) {
    var own = Optional.of(Lsn.parse(replayed));
    return Optional.of(new Progress(own, own, Optional.of(Lsn.parse(leaderEnd))));
  }

  private static int status(
      String method,
      String path,
      String query,
      Views views,
      Supplier<Optional<Progress>> progress) {
    var sources = LiveServer.sources(() -> Optional.of(views.view()), progress);
    return ask(sources, method, path, query).status();
  }

  @Test
  void failsafeModeIsNotEnabled() {
    assertThat(get("/failsafe", Views.leader()).status()).isEqualTo(502);
  }

  @Test
  void onlyTheCompatiblePathsReportAVersionOfPatroni() {
    assertThat(body("/compatible/patroni", Views.leader())).contains("\"4.1.4\"");
    assertThat(body("/patroni", Views.leader())).doesNotContain("4.1.4");
    assertThat(body("/cluster", Views.leader())).contains("not heard", "stopped");
    assertThat(body("/compatible/cluster", Views.leader()))
        .contains("running")
        .doesNotContain("not heard", "\"stopped\"");
    for (var path : List.of("/config", "/liveness", "/primary", "/replica")) {
      assertThat(get("/compatible" + path, Views.leader())).isEqualTo(get(path, Views.leader()));
    }
  }

  @Test
  void everyJsonBodyCanBeReadBack() throws IOException {
    for (var path : List.of("/patroni", "/cluster", "/history", "/config", "/")) {
      assertThat(new ObjectMapper().readTree(body(path, Views.leader())).isMissingNode()).isFalse();
    }
  }

  private static HistoryEntry entry(
      long term, int timeline, String fork, String leader, String reason) {
    return new HistoryEntry(
        term,
        timeline,
        Lsn.parse(fork),
        new NodeId(leader),
        Optional.of("2026-03-01T10:1%d:00.5+00:00".formatted(timeline)),
        reason);
  }

  private static String body(String path, Views views) {
    return text(get(path, views));
  }

  private static String text(Answer answer) {
    return answer.content().orElseThrow().text();
  }

  private static Answer get(String path, Views views) {
    return answer("GET", path, Optional.of(views.view()));
  }

  private static Answer answer(String method, String path, Optional<NodeView> view) {
    return ask(LiveServer.sources(() -> view), method, path, "");
  }

  private static Answer ask(AgentAccess sources, String method, String path, String query) {
    return new StatusApi(sources).answer(method, path, query).toCompletableFuture().join();
  }

  private static void assertGolden(String name, String body) throws IOException {
    Golden.check(name, body + "\n");
  }
}
