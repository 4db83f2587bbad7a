package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.slot.LogicalPlan;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class LogicalSlotTimeoutTest {
  @Test
  void aStepThatTimesOutGetsTwiceTheTime() throws Exception {
    try (var server = TestInstance.create()) {
      server.configure("wal_level", "logical");
      var _ = server.primary();
      var local = PgConnection.to(new Endpoint("127.0.0.1", server.port), PgFixture.SUPERUSER);
      var timeout = new Latest<>(Duration.ofMillis(100));
      var slots = new LogicalSlots(local, timeout);
      var create = new LogicalPlan.Step.Create("slow", "postgres", "pgoutput");
      try (var writer = server.connect()) {
        Sql.execute(writer, "BEGIN; SELECT txid_current()");
        PgFixture.eventually(
            () -> slots.apply(create) instanceof Outcome.Failed && timeout.get().toMillis() == 400);
      }
      PgFixture.eventually(() -> slots.apply(create) instanceof Outcome.Done);
    }
  }
}
