package dev.matriarch.actors;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.matriarch.actors.event.Event;
import dev.matriarch.actors.upkeep.CommitSettingsWatch;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.Severity;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stored settings that exempt commits from synchronous replication. */
@Tag("postgres")
class CommitSettingsTest {
  private static final String PROTECTED =
      "SELECT string_agg(subname, ',') FROM pg_subscription WHERE subsynccommit = 'on'";

  @Test
  void eachSettingIsReportedWithTheStatementThatCorrectsIt() throws Exception {
    try (var host = started("")) {
      host.execute(
          """
          CREATE ROLE "Bulk load";
          CREATE ROLE weak;
          CREATE ROLE strong;
          ALTER ROLE "Bulk load" SET synchronous_commit = off;
          ALTER ROLE weak IN DATABASE postgres SET synchronous_commit = remote_write;
          ALTER DATABASE template1 SET synchronous_commit = local;
          ALTER ROLE ALL SET synchronous_commit = 0;
          ALTER ROLE weak SET synchronous_commit = 'TRUE';
          ALTER ROLE strong SET synchronous_commit = remote_apply;
          ALTER ROLE strong SET jit = off;
          CREATE SUBSCRIPTION "New orders" CONNECTION '' PUBLICATION p WITH (connect = false);
          CREATE SUBSCRIPTION safe CONNECTION '' PUBLICATION p
            WITH (connect = false, synchronous_commit = on)
          """);
      var problems = new Problems();
      var watch = new CommitSettingsWatch(host.postgres, problems, _ -> {});

      watch.check(true);

      assertThat(problems.all())
          .map(it -> it.text().replaceAll("has synchronous_commit = |, so .*", ""))
          .containsExactly(
              "off for subscription \"New orders\" in database postgres",
              "off for role \"Bulk load\"",
              "remote_write for role weak in database postgres",
              "local for all roles in database template1",
              "0 for all roles");
      assertThat(problems.all())
          .map(Condition::severity)
          .startsWith(Severity.WARNING, Severity.NOTE);
      for (var condition : problems.all()) {
        host.execute(condition.advice().orElseThrow().replaceFirst(".*run: ", ""));
      }
      watch.check(true);
      assertThat(problems.all()).isEmpty();

      try (var worker = host.connect()) {
        Sql.execute(worker, "SET application_name = 'pglogical apply 5:2875150205'");
        watch.check(true);
      }
      assertThat(problems.all())
          .singleElement()
          .matches(it -> it.text().contains("pglogical subscription in database postgres"))
          .matches(it -> it.severity() == Severity.WARNING);
    }
  }

  @Test
  void theServersValueIsReportedEvenIfTheAgentsRoleHasAnother() throws Exception {
    try (var host = started(", synchronous_commit: local")) {
      var problems = new Problems();
      var watch = new CommitSettingsWatch(host.postgres, problems, _ -> {});

      watch.check(true);
      assertThat(problems.all())
          .map(Condition::textWithAdvice)
          .singleElement(STRING)
          .contains("= local for the whole server", "edit-config");

      host.execute("ALTER SYSTEM SET synchronous_commit = off");
      host.execute("ALTER ROLE postgres SET synchronous_commit = on");
      host.query("SELECT pg_reload_conf()");
      watch.check(true);
      assertThat(problems.all())
          .map(Condition::textWithAdvice)
          .singleElement(STRING)
          .contains("= off for the whole server", "ALTER SYSTEM RESET");
    }
  }

  @Test
  void eachNewSubscriptionIsProtectedOnceEvenWithoutAStandby() throws Exception {
    try (var host = started("")) {
      var problems = new Problems();
      var events = new ArrayList<Event>();
      var watch = new CommitSettingsWatch(host.postgres, problems, events::add);
      host.execute("CREATE DATABASE \"Other db\"");
      host.execute("CREATE DATABASE closed");
      subscribe(host, "postgres", "existing");
      watch.check(true);

      host.execute("ALTER SYSTEM SET synchronous_standby_names = 'missing'");
      host.query("SELECT pg_reload_conf()");
      TestHost.eventually(
          "commits wait", () -> host.answers("SHOW synchronous_standby_names", "missing"));
      subscribe(host, "closed", "unreachable");
      subscribe(host, "Other db", "\"New; orders\"");
      locally(host, "postgres", "ALTER DATABASE closed ALLOW_CONNECTIONS false");
      subscribe(host, "postgres", "chosen");
      locally(
          host, "postgres", "ALTER SUBSCRIPTION chosen SET (synchronous_commit = remote_apply)");
      watch.check(false);
      assertThat(events).as("in a pause").isEmpty();

      assertThatThrownBy(() -> watch.check(true)).hasMessageContaining("closed");
      assertThat(host.query(PROTECTED)).isEqualTo("New; orders");
      assertThat(problems.all()).hasSize(2);

      locally(host, "postgres", "ALTER DATABASE closed ALLOW_CONNECTIONS true");
      locally(
          host, "Other db", "ALTER SUBSCRIPTION \"New; orders\" SET (synchronous_commit = off)");
      new CommitSettingsWatch(host.postgres, problems, events::add).check(true);
      assertThat(host.query(PROTECTED)).isEqualTo("unreachable");
      assertThat(events)
          .map(it -> it.get("text").replaceAll(".* subscription |, so .*", ""))
          .containsExactly(
              "\"New; orders\" in database Other db", "unreachable in database closed");
      assertThat(problems.all())
          .map(it -> it.text().replaceAll(".* subscription | in .*", ""))
          .containsExactly("\"New; orders\"", "existing");
    }
  }

  private static TestHost started(String parameters) throws IOException {
    var host = new TestHost("a", TestPlace.directory("matriarch-actors"), parameters, "");
    assertDone(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    return host;
  }

  private static void subscribe(TestHost host, String database, String name) throws SQLException {
    locally(
        host,
        database,
        "CREATE SUBSCRIPTION %s CONNECTION '' PUBLICATION p WITH (connect = false)"
            .formatted(name));
  }

  private static void locally(TestHost host, String database, String sql) throws SQLException {
    try (var connection =
        PgConnection.local(host.settings()).in(database).open("test", TestHost.PATIENCE)) {
      Sql.execute(connection, "SET synchronous_commit = local");
      Sql.execute(connection, sql);
    }
  }
}
