package dev.matriarch.actors;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.upkeep.CommitSettingsWatch;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.Severity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stored settings that exempt commits from synchronous replication. */
@Tag("postgres")
class CommitSettingsTest {
  @Test
  void eachSettingIsReportedWithTheStatementThatCorrectsIt() throws Exception {
    try (var host = new TestHost("a", TestPlace.directory("matriarch-actors"), "", "")) {
      assertDone(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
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
      var watch = new CommitSettingsWatch(host.postgres, problems);

      watch.check();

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
      watch.check();
      assertThat(problems.all()).isEmpty();

      try (var worker = host.connect()) {
        Sql.execute(worker, "SET application_name = 'pglogical apply 5:2875150205'");
        watch.check();
      }
      assertThat(problems.all())
          .singleElement()
          .matches(it -> it.text().contains("pglogical subscription in database postgres"))
          .matches(it -> it.severity() == Severity.WARNING);
    }
  }
}
