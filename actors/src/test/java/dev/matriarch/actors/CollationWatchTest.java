package dev.matriarch.actors;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.upkeep.CollationWatch;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgVersion;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The catalog is given older versions, as after an upgrade of the operating system. */
@Tag("postgres")
class CollationWatchTest {
  private static final String DATABASE = "My shop";

  @Test
  void aChangedCollationIsReportedUntilTheAdvisedStatementsHaveRun() throws Exception {
    try (var host = new TestHost("a", TestPlace.directory("matriarch-actors"), "", "")) {
      assertDone(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      var hasDefault = PgVersion.majorOf(host.postgres.dataDir()).orElseThrow() >= 15;
      host.execute("CREATE DATABASE closed");
      host.execute(
          "CREATE DATABASE \"My shop\" TEMPLATE template0 ENCODING UTF8"
              + (hasDefault ? " LOCALE_PROVIDER icu ICU_LOCALE 'en'" : ""));
      execute(
          host,
          """
          CREATE COLLATION public."Phone book" (provider = icu, locale = 'de', version = '1.1');
          CREATE COLLATION public.unused (provider = icu, locale = 'de', version = '1.1');
          CREATE TABLE public.t (name text COLLATE public."Phone book" PRIMARY KEY)
          """);
      // As for the built-in collation unicode, which exists from PostgreSQL 16 on.
      execute(
          host,
          """
          CREATE COLLATION public.pinned (provider = icu, locale = 'fr', version = '1.1');
          CREATE INDEX ON public.t (name COLLATE public.pinned);
          DELETE FROM pg_depend
          WHERE refclassid = 'pg_collation'::regclass AND refobjid = 'public.pinned'::regcollation
          """);
      if (hasDefault) {
        host.execute("UPDATE pg_database SET datcollversion = '1.2' WHERE datname = 'My shop'");
      }
      var hba = host.postgres.dataDir().resolve("pg_hba.conf");
      Files.writeString(
          hba, "local closed all reject\nhost closed all all reject\n" + Files.readString(hba));
      host.execute("SELECT pg_reload_conf()");
      var problems = new Problems();
      var watch = new CollationWatch(host.postgres, problems);

      watch.check();

      assertThat(problems.all()).hasSize(1);
      var condition = problems.all().getFirst();
      assertThat(condition.text())
          .contains("database \"My shop\"", "collation public.\"Phone book\" (version 1.1, now ")
          .contains("collation public.pinned (version 1.1, now ")
          .doesNotContain("unused");
      assertThat(condition.text().contains("the default collation (version 1.2, now "))
          .isEqualTo(hasDefault);
      for (var statement :
          List.of(
              condition
                  .advice()
                  .orElseThrow()
                  .replaceFirst(".*run one at a time: ", "")
                  .split("; "))) {
        watch.check();
        assertThat(problems.all()).hasSize(1);
        execute(host, statement);
      }
      watch.check();
      assertThat(problems.all()).isEmpty();
    }
  }

  private static void execute(TestHost host, String sql) throws SQLException {
    try (var connection =
        host.postgres.local().in(DATABASE).open(PgConnection.SHORT_JOB, Duration.ofMinutes(1))) {
      Sql.execute(connection, sql);
    }
  }
}
