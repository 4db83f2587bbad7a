package dev.matriarch.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.server.Service;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HealthTableTest {
  private static final Query NO_QUERY = Query.parse("");

  /** A plus means 200 and a dot 503; the columns are those of {@link #situations}. */
  private static final String TABLE =
      """
      path                    leader expired replica silent noload stopped sync quorum pausedPrimary none
      /                       +      .       .       .      .      .       .    .      +             .
      /primary                +      .       .       .      .      .       .    .      +             .
      /master                 +      .       .       .      .      .       .    .      +             .
      /read-write             +      .       .       .      .      .       .    .      +             .
      /my-primary-check       +      .       .       .      .      .       .    .      +             .
      /primary/more           +      .       .       .      .      .       .    .      +             .
      /leader                 +      .       .       .      .      .       .    .      +             .
      /any/leader             +      .       .       .      .      .       .    .      +             .
      /leader-replica         +      .       .       .      .      .       .    .      +             .
      /standby-leader         .      .       .       .      .      .       .    .      .             .
      /standby_leader         .      .       .       .      .      .       .    .      .             .
      /primary-standby-leader .      .       .       .      .      .       .    .      .             .
      /replica                .      .       +       +      .      .       +    +      .             .
      /my-replicas            .      .       +       +      .      .       +    +      .             .
      /read-only-replica      .      .       +       +      .      .       +    +      .             .
      /sync-replica           .      .       +       +      .      .       +    +      .             .
      /primary-or-replica     +      .       .       .      .      .       .    .      +             .
      /read-only              +      .       +       +      .      .       +    +      +             .
      /xread-onlyx            +      .       +       +      .      .       +    +      +             .
      /read-only-async        .      .       .       .      .      .       .    .      .             .
      /health                 +      +       +       +      +      .       +    +      +             .
      /healthz                +      +       +       +      +      .       +    +      +             .
      /health-sync            +      +       +       +      +      .       +    +      +             .
      /sync                   .      .       .       .      .      .       +    .      .             .
      /synchronous            .      .       .       .      .      .       +    .      .             .
      /sync/                  .      .       .       .      .      .       .    .      .             .
      /quorum                 .      .       .       .      .      .       .    +      .             .
      /async                  .      .       +       +      .      .       .    .      .             .
      /asynchronous           .      .       +       +      .      .       .    .      .             .
      /read-only-quorum       +      .       .       .      .      .       .    +      .             .
      /read-only-sync         +      .       .       .      .      .       +    .      .             .
      /read-only-synchronous  +      .       .       .      .      .       +    .      .             .
      /read-only-sync/        .      .       .       .      .      .       .    .      .             .
      /patroni                .      .       .       .      .      .       .    .      .             .
      /liveness               .      .       .       .      .      .       .    .      .             .
      /readiness              .      .       .       .      .      .       .    .      .             .
      /metrics                .      .       .       .      .      .       .    .      .             .
      /Primary                .      .       .       .      .      .       .    .      .             .
      /unknown                .      .       .       .      .      .       .    .      .             .
      """;

  @TestFactory
  List<DynamicTest> everyPathAnswersAsTheTableSays() {
    var situations = situations();
    var lines = TABLE.strip().lines().map(line -> line.split(" +")).toList();
    var names = lines.getFirst();
    assertThat(situations.keySet())
        .containsExactly(List.of(names).subList(1, names.length).toArray(String[]::new));
    var tests = new ArrayList<DynamicTest>();
    for (var line : lines.subList(1, lines.size())) {
      for (var column = 1; column < names.length; column++) {
        var path = line[0];
        var expected = line[column].equals("+");
        var picture = situations.getOrDefault(names[column], Optional.empty());
        tests.add(
            DynamicTest.dynamicTest(
                "%s on %s is %s".formatted(path, names[column], expected),
                () ->
                    assertThat(HealthTable.isHealthy(path, NO_QUERY, picture))
                        .isEqualTo(expected)));
      }
    }
    return tests;
  }

  @ParameterizedTest
  @CsvSource({"STOPPED, false", "STARTING, false", "RUNNING, true"})
  void aStandbyLeaderPassesOnlyWhileItsServerDoes(PgState state, boolean passes) {
    var picture = Views.leader().role(PgRole.STANDBY_LEADER).state(state).picture();

    for (var path : List.of("/health", "/standby-leader", "/read-only")) {
      assertThat(HealthTable.isHealthy(path, NO_QUERY, picture)).as(path).isEqualTo(passes);
    }
  }

  private static Map<String, Optional<NodeSnapshot>> situations() {
    var all = new LinkedHashMap<String, Optional<NodeSnapshot>>();
    all.put("leader", Views.leader().picture());
    all.put("expired", Views.leader().pictureAt(Views.LEASE_END));
    all.put("replica", Views.replica().picture());
    all.put("silent", Views.replica().leaderless().replicationState("").picture());
    all.put("noload", Views.replica().tags(Map.of("noloadbalance", true)).picture());
    all.put("stopped", Views.replica().state(PgState.STOPPED).picture());
    all.put("sync", Views.replica().sync(true).picture());
    all.put("quorum", Views.replica().sync("quorum").picture());
    all.put(
        "pausedPrimary",
        Views.leader().holdsLease(false).leaderless().withoutRecord().pause().picture());
    all.put("none", Optional.empty());
    return all;
  }

  @ParameterizedTest
  @CsvSource({
    "true, /sync",
    "on, /sync",
    "1, /sync",
    "yes, /sync",
    "quorum, /quorum",
    "QUORUM, /quorum",
    "' Quorum', /quorum"
  })
  void theModeSaysWhatAMemberOfTheSetIs(String mode, String path) {
    var picture = Views.replica().sync(mode).picture();
    for (var other : List.of("/sync", "/quorum", "/async")) {
      assertThat(HealthTable.isHealthy(other, NO_QUERY, picture))
          .as(other)
          .isEqualTo(other.equals(path));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"on", "quorum"})
  void aReplicaOutsideTheSynchronousSetIsAsynchronous(String mode) {
    for (var views :
        List.of(
            Views.replica().sync(mode).incarnation(3),
            Views.replica().sync(mode).incarnation(-2),
            Views.replica().alone(mode))) {
      var picture = views.picture();
      assertThat(HealthTable.isHealthy("/async", NO_QUERY, picture)).isTrue();
      for (var path : List.of("/sync", "/quorum", "/read-only-sync", "/read-only-quorum")) {
        assertThat(HealthTable.isHealthy(path, NO_QUERY, picture)).as(path).isFalse();
      }
    }
  }

  @Test
  void aFormerPrimaryGetsNoReadersWhileItsStatementsWait() {
    var former = Views.leader().role(PgRole.REPLICA).holdsLease(false);
    var asynchronous = former.picture();
    var waiting = former.sync("quorum").picture();
    var following = former.replicationState("streaming").picture();
    var other = Views.replica().sync("quorum").replicationState("").picture();
    for (var path : List.of("/replica", "/read-only", "/health")) {
      assertThat(HealthTable.isHealthy(path, NO_QUERY, waiting)).as(path).isFalse();
      assertThat(List.of(asynchronous, following, other))
          .allMatch(it -> HealthTable.isHealthy(path, NO_QUERY, it), path);
    }
  }

  @Test
  void aReplicaThatDoesNotAnswerGetsNoReaders() {
    var picture = Views.replica().hanging().picture();
    for (var path : List.of("/replica", "/read-only", "/async", "/health")) {
      assertThat(HealthTable.isHealthy(path, NO_QUERY, picture)).as(path).isFalse();
    }
    assertThat(StatusJson.of(Views.IDENTITY, picture, Optional.empty()).state())
        .isEqualTo("unknown");
    assertThat(Metrics.page(Views.IDENTITY, picture))
        .contains("patroni_postgres_state{scope=\"main\",name=\"db2\"} -1\n");
  }

  @Test
  void aSynchronousReplicaIsAReplica() {
    var query = Query.parse("lag=327");
    var lagging = Views.replica().sync("on").replayed("0/5000000");
    assertThat(HealthTable.isHealthy("/sync", query, lagging.picture())).isFalse();
    assertThat(HealthTable.isHealthy("/sync", NO_QUERY, lagging.picture())).isTrue();
    for (var path : List.of("/sync", "/read-only-sync")) {
      var unloaded = Views.replica().sync("on").tags(Map.of("noloadbalance", true));
      assertThat(HealthTable.isHealthy(path, NO_QUERY, unloaded.picture())).isFalse();
      assertThat(HealthTable.isHealthy(path, NO_QUERY, lagging.withoutRecord().picture()))
          .isFalse();
    }
  }

  @Test
  void aLeaseThatWasNeverHeldIsNoneHoweverLateItsEnd() {
    var replica = Views.replica().role(PgRole.PRIMARY).picture();
    assertThat(HealthTable.isHealthy("/primary", NO_QUERY, replica)).isFalse();
  }

  @Test
  void theLeaseHoldsUntilJustBeforeItsEnd() {
    var before = Views.leader().pictureAt(Views.LEASE_END.minusNanos(1));
    assertThat(HealthTable.isHealthy("/primary", NO_QUERY, before)).isTrue();
  }

  @Test
  void pauseAloneMakesNoLeader() {
    var paused = Views.leader().holdsLease(false).leaderless().pause().picture();
    assertThat(HealthTable.isHealthy("/primary", NO_QUERY, paused)).isFalse();
  }

  @Test
  void withoutARecordNoAsynchronousReplicaIsKnown() {
    var picture = Views.replica().withoutRecord().picture();
    assertThat(HealthTable.isHealthy("/async", NO_QUERY, picture)).isFalse();
    assertThat(HealthTable.isHealthy("/replica", NO_QUERY, picture)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    // The leader is at 0/5000148, the replica has replayed 0/5000000: 328 bytes behind.
    "lag=328, true",
    "lag=327, false",
    "lag=0, false",
    "lag=1kB, true",
    "lag=0.1kB, false",
    "lag=1+MB, true",
    "lag=1%20MB, true",
    "lag=nonsense, true",
    "lag=10KB, true",
    "lag=, true",
    "lag=99999999999999999999TB, true",
    "lag=-1, false",
    "lag=327&lag=328, false",
    "lag=%zz, true",
    "x=1, true"
  })
  void aReplicaMayLagByTheBytesGiven(String query, boolean expected) {
    var picture = Views.replica().replayed("0/5000000").picture();
    assertThat(HealthTable.isHealthy("/replica", Query.parse(query), picture)).isEqualTo(expected);
  }

  @Test
  void theReceiversWordCountsWhenItIsNewerThanTheLeaders() {
    var picture = Views.replica().told("0/6000000").picture();
    assertThat(HealthTable.isHealthy("/replica", Query.parse("lag=1MB"), picture)).isFalse();
    assertThat(HealthTable.isHealthy("/replica", Query.parse("lag=16MB"), picture)).isTrue();
  }

  @Test
  void aReplicaWithoutAKnownSourceDoesNotLag() {
    var picture = Views.replica().replayed("0/1").leaderless().picture();
    assertThat(HealthTable.isHealthy("/replica", Query.parse("lag=0"), picture)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "replication_state=streaming, streaming, true",
    "replication_state=streaming, in archive recovery, false",
    "replication_state=in%20archive%20recovery, in archive recovery, true",
    "replication_state=streaming, '', false",
  })
  void aReplicaCanBeAskedForItsReplicationState(String query, String state, boolean expected) {
    var picture = Views.replica().replicationState(state).picture();
    assertThat(HealthTable.isHealthy("/replica", Query.parse(query), picture)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "tag_zone=a, true",
    "tag_zone=A, false",
    "tag_zone=b, false",
    "tag_zone=a&tag_zone=b, false",
    "tag_fast=true, true",
    "tag_fast=True, false",
    "tag_weight=10, true",
    "tag_weight=1, false",
    "tag_missing=1, false",
    "tag_zone=a&tag_fast=true, true",
    "tag_zone=a&tag_fast=false, false",
    "tag_zone=, true",
    "zone=b, true"
  })
  void tagsFilterReplicas(String query, boolean expected) {
    var tags = Map.<String, Object>of("zone", "a", "fast", true, "weight", 10);
    for (var path : List.of("/replica", "/read-only", "/health", "/async")) {
      assertThat(
              HealthTable.isHealthy(path, Query.parse(query), Views.replica().tags(tags).picture()))
          .as(path)
          .isEqualTo(expected);
    }
  }

  @Test
  void tagsDoNotFilterTheLeaderExceptWhereReplicasAreAskedToo() {
    var picture = Views.leader().picture();
    var query = Query.parse("tag_zone=b");
    assertThat(HealthTable.isHealthy("/primary", query, picture)).isTrue();
    assertThat(HealthTable.isHealthy("/leader", query, picture)).isTrue();
    assertThat(HealthTable.isHealthy("/read-only", query, picture)).isFalse();
    assertThat(HealthTable.isHealthy("/read-only-sync", query, picture)).isFalse();
    assertThat(HealthTable.isHealthy("/health", query, picture)).isFalse();
  }

  @Test
  void livenessGivesAReplicaTwoLeasesAndAPrimaryOne() {
    // The next decision is due at 101 s; the lease is 5 s.
    assertThat(live(Views.replica(), 111)).isFalse();
    assertThat(live(Views.replica(), 110)).isTrue();
    assertThat(live(Views.leader(), 106)).isFalse();
    assertThat(live(Views.leader(), 105)).isTrue();
    assertThat(live(Views.leader().state(PgState.CRASHED), 106)).isTrue();
    assertThat(live(Views.leader().pause(), 1000)).isTrue();
  }

  private static boolean live(Views views, long atSeconds) {
    var now = Duration.ofSeconds(atSeconds);
    return HealthTable.isLive(views.pictureAt(now), Duration.ZERO, now, Views.DYNAMIC.ttl());
  }

  @Test
  void aStandbyWhoseDataWasReplacedByARestoreIsNoReplica() {
    var restore = new RecordChange.Replace(5, "7412345678901234567", 15, 2, List.of(Views.DB3));
    assertThat(
            HealthTable.isHealthy("/replica", NO_QUERY, Views.replica().after(restore).picture()))
        .isFalse();
  }

  @Test
  void livenessAllowsALimitedTimeForTheFirstStatus() {
    var started = Duration.ofSeconds(50);
    var ttl = Duration.ofSeconds(5);
    assertThat(HealthTable.isLive(Optional.empty(), started, Duration.ofSeconds(59), ttl)).isTrue();
    assertThat(HealthTable.isLive(Optional.empty(), started, Duration.ofSeconds(60), ttl))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    // Replayed is 328 bytes behind, received 72.
    "'', 328, true",
    "'', 327, false",
    "lag=328, 0, true",
    "lag=327, 9999, false",
    "mode=write, 72, true",
    "mode=write, 71, false",
    "mode=apply, 327, false",
    "mode=write&lag=72, 0, true",
    "lag=nonsense, 327, false"
  })
  void readinessMeasuresTheLag(String query, long lagMaxBytes, boolean expected) {
    var picture = Views.replica().received("0/5000100").replayed("0/5000000").picture();
    assertThat(HealthTable.isReady(Query.parse(query), picture, lagMaxBytes)).isEqualTo(expected);
  }

  @Test
  void onlyTheLeaderAndStreamingReplicasWithAKnownSourceAreReady() {
    assertThat(ready(Views.leader().picture())).isTrue();
    assertThat(ready(Views.leader().pictureAt(Views.LEASE_END))).isFalse();
    assertThat(ready(Views.replica().replicationState("").picture())).isFalse();
    assertThat(ready(Views.replica().replicationState("in archive recovery").picture())).isFalse();
    assertThat(ready(Views.replica().state(PgState.STARTING).picture())).isFalse();
    assertThat(ready(Views.replica().leaderless().picture())).isFalse();
    assertThat(ready(Views.replica().leaderless().told("0/5000148").picture())).isTrue();
    assertThat(ready(Optional.empty())).isFalse();
  }

  private static boolean ready(Optional<NodeSnapshot> picture) {
    return HealthTable.isReady(NO_QUERY, picture, 1_048_576);
  }

  /** The lease of these views lasts 4.95 s. */
  @ParameterizedTest
  @CsvSource({
    "true,  /primary, drain=true, 4900, 200",
    "true,  /primary, drain=true, 2000, 404",
    "true,  /primary, drain=true,    0, 503",
    "true,  /primary, '',         4900, 200",
    "true,  /primary, '',         2000, 503",
    "true,  /replica, drain=true, 2000, 503",
    "false, /primary, drain=true, 2000, 200",
  })
  void onlyASynchronousLeaderWithoutRecentQuorumAsksToBeDrained(
      boolean synchronous, String path, String query, long leaseLeftMs, int status) {
    var leader = synchronous ? Views.leader().sync("quorum") : Views.leader();
    var picture = leader.pictureAt(Views.LEASE_END.minusMillis(leaseLeftMs));
    assertThat(HealthTable.status(path, Query.parse(query), picture)).isEqualTo(status);
  }

  @Test
  void aNewClusterGetsNoClientsUntilItsBootstrapIsComplete() {
    for (var leader :
        List.of(
            Views.leader().state(PgState.RUNNING_CUSTOM_BOOTSTRAP),
            Views.leader().state(PgState.STOPPED).role(PgRole.UNINITIALIZED),
            Views.leader().state(PgState.INITIALIZING))) {
      assertThat(HealthTable.status("/primary", NO_QUERY, leader.picture())).isEqualTo(503);
      assertThat(HealthTable.isReady(NO_QUERY, leader.picture(), 0)).isFalse();
    }
  }

  @Test
  void theChecksFollowWhatANewConnectionGets() {
    var failing = InstanceDetail.NONE.with(Service.FAILING);
    var leader = Views.leader().detail(failing).picture();
    var replica = Views.replica().detail(failing).picture();
    for (var path : List.of("/primary", "/replica", "/read-only", "/health")) {
      assertThat(HealthTable.status(path, NO_QUERY, leader)).as(path).isEqualTo(503);
      assertThat(HealthTable.status(path, NO_QUERY, replica)).as(path).isEqualTo(503);
    }
    assertThat(HealthTable.isReady(NO_QUERY, leader, 0)).isFalse();
    assertThat(HealthTable.status("/leader", NO_QUERY, leader)).isEqualTo(200);

    var busy =
        Views.replica().hanging().detail(InstanceDetail.NONE.with(Service.STREAMING)).picture();
    assertThat(HealthTable.status("/health", NO_QUERY, busy)).isEqualTo(200);
    assertThat(HealthTable.status("/replica", Query.parse("replication_state=streaming"), busy))
        .isEqualTo(200);
  }
}
