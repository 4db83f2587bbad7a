package dev.matriarch.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.TestHost;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class LogicalConsumersTest {
  @Test
  void aConsumerThatDoesNotConfirmIsNamedAndOnlyItsSlotIsLost() throws Exception {
    try (var server = OldServer.start("17.10", ", autovacuum: off", "  pg_ctl_timeout: 20\n")) {
      var host = server.host();
      var silent = consume(server, "silent");
      var prompt = consume(server, "prompt");
      try {
        TestHost.signal("STOP", silent.pid());
        host.execute("CREATE TABLE t AS SELECT 1");
        host.execute("SELECT pg_create_logical_replication_slot('stopped', 'test_decoding')");
        var problems = new ArrayList<String>();
        var _ =
            new LogicalConsumers(host.postgres, server.plan(false))
                .check(problems, new ArrayList<>());
        assertThat(String.join("\n", problems))
            .hasLineCount(2)
            .contains(
                "slot silent has not confirmed", "slot stopped has no consumer", "--lose-logical");

        var next = server.createNext();
        var old = server.stopFor(next);
        assertThatThrownBy(() -> new PgUpgrade(old, next, false).run(_ -> {}))
            .hasMessageContainingAll("changes: silent.", "--lose-logical");
        assertThat(new PgUpgrade(old, next, true).run(_ -> {}))
            .singleElement()
            .asString()
            .contains("slot silent was dropped");

        assertThat(next.directory().resolve("pg_replslot").toFile().list())
            .containsOnly("prompt", "stopped");
        assertThat(host.dataDir().resolve("pg_replslot/silent/state")).exists();
      } finally {
        silent.destroyForcibly();
        prompt.destroyForcibly();
      }
    }
  }

  private static Process consume(OldServer server, String slot) throws Exception {
    var host = server.host();
    host.execute(
        "SELECT pg_create_logical_replication_slot('%s', 'test_decoding')".formatted(slot));
    var builder =
        new ProcessBuilder(
            Programs.of(host.postgres, server.major()).path("pg_recvlogical"),
            "--dbname=postgresql://postgres@%s/postgres".formatted(host.endpoint()),
            "--slot=" + slot,
            "--start",
            "--no-loop",
            "--fsync-interval=1",
            "--status-interval=1",
            "--file=" + host.root().resolve(slot));
    builder.environment().put("PGPASSWORD", host.settings().superuser().password().orElseThrow());
    var process = builder.start();
    TestHost.eventually(
        "the consumer is connected",
        () ->
            host.answers(
                "SELECT active FROM pg_replication_slots WHERE slot_name = '%s'".formatted(slot),
                "t"));
    return process;
  }
}
