package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.TestCluster;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The strings that {@code dsn} prints for the routes without HAProxy, and for the oldest PgBouncer.
 */
@Tag("drivers")
class OtherRoutesTest extends WithApplications {
  /** The hint of {@code dsn} asks for this option, whose value only the application knows. */
  private static final String SOCKET_TIMEOUT = "&socketTimeout=10";

  private static final String HOST_LIST = "--route=host-list";

  private static final Map<String, Driver> LIST_FORMS =
      Map.of(
          "libpq", Driver.PSYCOPG2,
          "url", Driver.PSYCOPG2,
          "sqlalchemy", Driver.SQLALCHEMY,
          "django", Driver.DJANGO,
          "jdbc", Driver.HIKARI);

  @Override
  protected RoutedCluster createCluster() {
    return RoutedCluster.startPooledWithVirtualIp("drivers-other-routes", "1.18");
  }

  /** An application for each form that can have a host list. */
  private List<Application> listing(String route, boolean reads, String... options) {
    return each(
        List.copyOf(LIST_FORMS.entrySet()),
        it -> {
          var driver = it.getValue();
          var dsn =
              cluster.dsn(it.getKey(), options) + (driver == Driver.HIKARI ? SOCKET_TIMEOUT : "");
          var name = name(it.getKey().equals("url") ? route + "-url" : route, driver);
          return reads
              ? Application.reading(name, driver, dsn)
              : Application.writing(name, driver, dsn);
        });
  }

  /** It has no named prepared statements, so the strings differ from those for the newest. */
  @Test
  void aSwitchoverCausesNoErrorThroughTheOldestPgBouncer() {
    run(writers("pooled"));

    assertNoError(during("switchover", this::switchOver));
  }

  @Test
  void hostListsFollowASwitchoverAndGetPastADeadFirstHost() {
    var first = firstAsStandby();
    run(listing("servers", false, HOST_LIST));
    run(listing("pgbouncers", false, HOST_LIST, "--pgbouncer=6432"));

    assertNoError(on("pgbouncers", during("switchover", this::firstAsLeader)));

    assertThat(during("dead leader", () -> powerOff(first)))
        .flatMap(Experience::errors)
        .isNotEmpty();
  }

  @Test
  void onTheVirtualIpEachSessionEndsThatWaitsForADeadHost() throws SQLException {
    var drivers = List.of(Driver.values());
    // No string can carry the timeouts that three drivers need here, so dsn names them in hints.
    run(
        each(
            drivers,
            it ->
                cluster
                    .writing(name("virtual-ip", it), it, "--route=virtual-ip")
                    .withHintedSettings()));
    during("switchover", this::switchOver);

    var leader = hosts.leader();
    try (var blocker = leader.connect();
        var statement = blocker.createStatement()) {
      statement.execute("BEGIN; LOCK credits, debits");
      // Such a session has nothing to send, so the next holder of the address cannot reset it.
      var waiting = List.of(Integer.toString(4 * drivers.size()));
      hosts.await(
          "all sessions to wait for the lock",
          TestCluster.TIMEOUT,
          () ->
              leader
                  .query(
                      "SELECT count(*) FROM pg_locks WHERE NOT granted AND mode ="
                          + " 'RowExclusiveLock'")
                  .equals(waiting));

      assertThat(during("dead leader", () -> powerOff(leader)))
          .allSatisfy(it -> assertThat(it.errors()).isNotEmpty());
    }
  }

  @Test
  void aHostListForStandbysLeavesADeadOne() {
    var first = firstAsStandby();
    var primary = hosts.leader().place().host();
    run(listing("standbys", true, HOST_LIST, "--role=replica"));

    assertThat(during("dead standby", () -> powerOff(first)))
        .flatMap(Experience::servers)
        .isNotEmpty()
        .doesNotContain(primary);
  }
}
