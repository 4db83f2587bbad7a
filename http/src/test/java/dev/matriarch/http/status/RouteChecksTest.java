package dev.matriarch.http.status;

import static dev.matriarch.http.Views.DB1;
import static dev.matriarch.http.Views.DB2;
import static dev.matriarch.http.Views.DB3;
import static dev.matriarch.protocol.status.pooler.PoolerReport.State.OPEN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.PrimaryContact;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The health checks that the shipped HAProxy configuration adds to Patroni's. */
class RouteChecksTest {
  private static final String CURRENT = "replication_state=streaming&current=true&drain=true";
  private static final String READERS =
      "prefer=standby&replication_state=streaming&current=true&lag_seconds=60";

  private static int status(Views views, String path, String query) {
    return HealthTable.status(path, Query.parse(query), views.picture());
  }

  private static String routes(Views views) {
    views.poolers(OPEN);
    return "pgbouncer %d, replica %d, cut-off %d"
        .formatted(
            status(views, "/pgbouncer", ""),
            status(views, "/replica", CURRENT),
            status(views, "/cut-off", "drain=true"));
  }

  private static Views withoutLeader() {
    return Views.replica().silent(DB1).missingPrimary();
  }

  @Test
  void aLeaderPassesAsPromotedOnlyAfterItsPromotion() {
    var elected = Views.leader().role(PgRole.REPLICA);
    var stopped = Views.leader().role(PgRole.DEMOTED).state(PgState.STOPPED);

    assertThat(status(elected, "/primary", "drain=true")).isEqualTo(200);
    assertThat(status(elected, "/primary", "drain=true&promoted=true")).isEqualTo(503);
    assertThat(status(Views.leader(), "/primary", "promoted=true")).isEqualTo(200);
    assertThat(status(stopped, "/primary", "promoted=true")).isEqualTo(503);
    assertThat(status(stopped.detail(InstanceDetail.RESTARTING), "/primary", "promoted=true"))
        .isEqualTo(200);
  }

  @Test
  void aPrimaryThatIsAboutToStopDrainsOnlyIfAsked() {
    var leader = Views.leader().draining();

    assertThat(status(leader, "/primary", "drain=true&promoted=true")).isEqualTo(404);
    assertThat(status(leader, "/read-only", "")).isEqualTo(200);
    assertThat(status(leader, "/primary", "")).isEqualTo(200);
    assertThat(routes(leader)).isEqualTo("pgbouncer 200, replica 503, cut-off 503");
  }

  @Test
  void aLateStandbyFailsOnlyTheChecksThatNameALimit() {
    var late = Views.replica().late(Duration.ofSeconds(61));

    assertThat(routes(late)).isEqualTo("pgbouncer 200, replica 200, cut-off 503");
    assertThat(status(late, "/replica", "lag_seconds=61")).isEqualTo(200);
    assertThat(status(late, "/replica", "lag_seconds=60")).isEqualTo(503);
    assertThat(status(late, "/replica", CURRENT + "&lag_seconds=60")).isEqualTo(404);
    assertThat(status(late, "/read-only", CURRENT + "&lag_seconds=60")).isEqualTo(503);
  }

  @Test
  void readersGoToStandbysAndLeaveOnlyWhereTheDataGrowsStale() {
    var drained = Map.<String, Object>of("noloadbalance", true);
    var late = Duration.ofSeconds(61);

    assertThat(List.of(Views.replica(), withoutLeader().leaderless().replicationState("")))
        .allMatch(it -> status(it, "/read-only", READERS) == 200);
    assertThat(
            List.of(
                Views.leader(),
                Views.replica().state(PgState.STOPPED),
                Views.replica().tags(drained),
                Views.replica().tags(drained).maintenance(DB2).late(late)))
        .allMatch(it -> status(it, "/read-only", READERS) == 404);
    assertThat(
            List.of(
                Views.replica().late(late),
                withoutLeader().silent(DB3),
                Views.replica().replicationState("").trouble("replication is making no progress")))
        .allMatch(it -> status(it, "/read-only", READERS) == 503);
    assertThat(HealthTable.status("/read-only", Query.parse(READERS), Optional.empty()))
        .as("while the agent starts")
        .isEqualTo(404);
  }

  @Test
  void aMemberIsCutOffInAMinorityOrIfAnotherOneReachesThePrimary() {
    assertThat(routes(withoutLeader().silent(DB3)))
        .isEqualTo(routes(withoutLeader().thirdReachesPrimary()))
        .isEqualTo("pgbouncer 503, replica 503, cut-off 200");
  }

  @Test
  void aFailoverInProgressCutsNoMemberOff() {
    assertThat(routes(withoutLeader().replicationState("")))
        .isEqualTo(routes(withoutLeader().leaderless().replicationState("")))
        .isEqualTo("pgbouncer 200, replica 200, cut-off 503");
  }

  @Test
  void silentAgentsCutNoMemberOffWhileThePrimaryAcceptsItsConnections() {
    assertThat(routes(Views.replica().silent(DB1).silent(DB3)))
        .isEqualTo("pgbouncer 200, replica 200, cut-off 503");
  }

  @Test
  void maintenanceDrainsAMember() {
    var tags = Map.<String, Object>of("noloadbalance", true);

    assertThat(routes(Views.replica().tags(tags).maintenance(DB2)))
        .isEqualTo("pgbouncer 503, replica 404, cut-off 503");
    assertThat(routes(Views.replica().tags(tags)))
        .isEqualTo("pgbouncer 200, replica 503, cut-off 503");
  }

  @Test
  void aStandbyThatCannotStreamGivesUpOnlyItsReaders() {
    var standby = Views.replica().replicationState("");

    assertThat(routes(standby)).isEqualTo("pgbouncer 200, replica 503, cut-off 503");
    assertThat(routes(standby.trouble("replication is making no progress")))
        .isEqualTo("pgbouncer 200, replica 503, cut-off 200");
  }

  @Test
  void aFailoverAdmitsNoReadersToAStandbyThatDidNotStreamOrIsAlone() {
    var stale = withoutLeader().replicationState("").contact(Duration.ZERO, false);
    var alone = withoutLeader().silent(DB3).replicationState("").contact(Duration.ZERO, true);

    assertThat(status(stale, "/replica", CURRENT)).isEqualTo(503);
    assertThat(status(alone, "/replica", CURRENT)).isEqualTo(503);
  }

  @Test
  void neitherAShortOutageNorAnOutdatedReportCutsAMemberOff() {
    assertThat(routes(withoutLeader().silent(DB3).contact(Duration.ofSeconds(3), true)))
        .isEqualTo(
            routes(withoutLeader().thirdReachesPrimary().contact(Duration.ofSeconds(7), true)))
        .isEqualTo("pgbouncer 200, replica 200, cut-off 503");
  }

  @Test
  void aLeaderThatIsAliveSufficesButNotItsKeyInEtcd() {
    var standby = Views.replica().missingPrimary();

    assertThat(status(standby, "/cut-off", "")).as("with a new leader").isEqualTo(503);
    assertThat(status(standby.missing(DB1), "/cut-off", "")).isEqualTo(200);
    assertThat(status(standby.withEtcd(), "/cut-off", "")).isEqualTo(503);
    assertThat(status(standby.missedByLeader(), "/cut-off", "")).isEqualTo(200);
  }

  @Test
  void aLeaderWithoutAQuorumIsCutOffOnceItMayHaveBeenReplaced() {
    var leader = Views.leader().sync("quorum").silent(DB2).silent(DB3);
    var query = Query.parse("drain=true");

    assertThat(
            HealthTable.status(
                "/cut-off", query, leader.pictureAt(Views.LEASE_END.minusMillis(4900))))
        .isEqualTo(503);
    assertThat(
            HealthTable.status(
                "/cut-off", query, leader.pictureAt(Views.LEASE_END.minusSeconds(2))))
        .isEqualTo(404);
    assertThat(status(leader.holdsLease(false), "/cut-off", "drain=true")).isEqualTo(200);
  }

  @Test
  void thePrimaryIsTestedOnlyWhileItIsInDoubt() {
    var primary = Optional.of(new Endpoint("10.0.0.1", 5432));

    assertThat(new PrimaryContact(Views.replica().view()).inDoubt()).isEmpty();
    assertThat(new PrimaryContact(Views.leader().silent(DB2).view()).inDoubt()).isEmpty();
    assertThat(new PrimaryContact(Views.replica().silent(DB1).view()).inDoubt()).isEqualTo(primary);
    assertThat(new PrimaryContact(Views.replica().missing(DB1).view()).inDoubt())
        .isEqualTo(primary);
  }
}
