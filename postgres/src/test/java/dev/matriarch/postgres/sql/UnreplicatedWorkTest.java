package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class UnreplicatedWorkTest {
  private static final String SHOP = "My shop";

  @Test
  void unloggedRowsAndConcurrentIndexBuildsAreNamedInEveryDatabase() throws Exception {
    try (var host = new TestHost("a");
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertDone(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      host.execute("CREATE DATABASE \"My shop\"");
      assertThat(warnings(host, TestHost.PATIENCE)).isEmpty();

      try (var builder = shop(host);
          var writer = shop(host)) {
        Sql.execute(
            writer,
            """
            CREATE UNLOGGED TABLE public."carts;\n?" AS SELECT 1 AS n;
            CREATE UNLOGGED TABLE public.locked AS SELECT 1 AS n;
            CREATE UNLOGGED TABLE public.unused (n int);
            CREATE UNLOGGED TABLE public.emptied AS SELECT 1 AS n;
            DELETE FROM public.emptied;
            CREATE TABLE public.orders AS SELECT 1 AS n
            """);
        Sql.execute(writer, "BEGIN; LOCK public.locked; INSERT INTO public.orders VALUES (2)");
        var build =
            threads.submit(() -> {
              Sql.execute(builder, "CREATE INDEX CONCURRENTLY ON public.orders (n)");
              return true;
            });
        TestHost.eventually(
            "the build",
            () -> host.answers("SELECT count(*) FROM pg_stat_progress_create_index", "1"));

        assertThat(warnings(host, TestHost.PATIENCE))
            .satisfiesExactly(
                it ->
                    assertThat(it)
                        .contains(
                            "tables: \"My shop\".public.\"carts; ?\", \"My shop\".public.locked. "),
                it -> assertThat(it).endsWith("invalid indexes: \"My shop\".public.orders."));
        assertThat(warnings(host, Duration.ZERO))
            .singleElement()
            .asString()
            .contains("could not be checked", "\"My shop\", postgres, template1.");

        Sql.execute(writer, "COMMIT");
        assertThat(build.get()).isTrue();
        Sql.execute(
            writer,
            """
            DO $$ BEGIN FOR n IN 1..25 LOOP
              EXECUTE format('CREATE UNLOGGED TABLE public.t%s AS SELECT 1', n);
            END LOOP; END $$
            """);
        assertThat(warnings(host, TestHost.PATIENCE))
            .singleElement()
            .asString()
            .contains(" and 7 more. ");
      }
    }
  }

  @Test
  void onlyDatabasesThatMayHaveUnloggedTablesAreVisited() throws Exception {
    try (var host = new TestHost("a")) {
      assertDone(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      var space = Files.createDirectory(host.dataDir().resolveSibling("space"));
      Files.setOwner(space, Files.getOwner(host.dataDir()));
      host.execute("CREATE TABLESPACE fast LOCATION '%s'".formatted(space));
      host.execute("CREATE DATABASE \"My shop\"");
      host.execute("CREATE DATABASE plain");
      // No login to it can succeed.
      Files.delete(
          host.dataDir()
              .resolve(
                  host.query(
                      "SELECT format('base/%s/PG_VERSION', oid) FROM pg_database WHERE datname ="
                          + " 'plain'")));
      try (var writer = shop(host)) {
        Sql.execute(writer, "CREATE UNLOGGED TABLE public.carts TABLESPACE fast AS SELECT 1");
      }

      assertThat(warnings(host, TestHost.PATIENCE))
          .singleElement()
          .asString()
          .contains("tables: \"My shop\".public.carts. ");
    }
  }

  private static Connection shop(TestHost host) throws SQLException {
    return host.postgres.local().in(SHOP).open("test", TestHost.PATIENCE);
  }

  private static List<String> warnings(TestHost host, Duration limit) throws SQLException {
    return UnreplicatedWork.of(host.postgres.local(), limit).warnings();
  }
}
