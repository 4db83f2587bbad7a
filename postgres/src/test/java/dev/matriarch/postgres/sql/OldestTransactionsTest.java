package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.connection.Sql;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class OldestTransactionsTest {
  @Test
  void theNameOfARoleCannotAddALineOrAnEscapeCode() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.primary();
      try (var client = instance.connect();
          var observer = instance.connect()) {
        // A role cannot rename itself.
        Sql.execute(
            observer, "UPDATE pg_authid SET rolname = E'a\\nb\\033[2J' WHERE rolname = 'postgres'");
        Sql.execute(client, "BEGIN");

        TestHost.eventually("it is old", () -> !OldestTransactions.on(observer).isEmpty());
        assertThat(OldestTransactions.on(observer).getFirst().details())
            .contains("user \"a b [2J\"");
      }
    }
  }
}
