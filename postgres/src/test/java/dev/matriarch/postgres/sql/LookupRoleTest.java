package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class LookupRoleTest {
  @Test
  void theSamplesQueryWorksInADatabaseThatIsClosedToThePublic() throws Exception {
    var query =
        Files.readString(Path.of("../deploy/src/main/dist/conf/pgbouncer.ini"))
            .replaceFirst("(?s).*\nauth_query = ([^\n]*).*", "$1")
            .replace("$1", "?");
    var role = new Credentials("look\"up", Optional.of("it's"));
    try (var server = new TestHost("a")) {
      assertThat(
              server.postgres.initialise(
                  server.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      server.execute("CREATE DATABASE \"my app\" TEMPLATE template0");
      server.execute("REVOKE CONNECT ON DATABASE \"my app\" FROM PUBLIC");

      try (var connection = server.connect()) {
        assertThat(Roles.ensureLookup(connection, role)).isInstanceOf(Outcome.Done.class);
      }

      try (var lookup =
          PgConnection.to(server.endpoint(), role).in("my app").open("test", TestHost.PATIENCE)) {
        assertThat(Sql.row(lookup, query, Sql::columns, "repl").getLast()).startsWith("SCRAM");
        assertThat(Sql.value(lookup, "SHOW is_superuser"))
            .contains(lookup.getMetaData().getDatabaseMajorVersion() < 14 ? "on" : "off");
      }
    }
  }
}
