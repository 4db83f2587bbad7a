package dev.matriarch.actors.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class SourceChecksTest {
  @Test
  void theSourceAcceptsNoWritesOnlyIfEveryHostAnswersAsAStandby() throws Exception {
    try (var fixture = new PgFixture();
        var host = new TestHost("b")) {
      var a = fixture.copy("a");
      a.configure("default_transaction_read_only = on");
      a.start();
      var b = fixture.standby("b", a);
      assertThat(described(host, b, a)).contains(a.endpoint() + " still accepts writes");

      var absent = fixture.node("c");
      assertThat(described(host, a, absent))
          .contains("still accepts writes", "Could not connect to " + absent.endpoint());

      a.stop();
      assertThat(described(host, a, b))
          .contains("Could not connect to " + a.endpoint(), "may still accept writes")
          .contains("it is not known how much WAL is missing.")
          .doesNotContain("accepts no writes");

      a.follow(b);
      a.start();
      assertThat(described(host, a, b)).contains("accepts no writes");
    }
  }

  @Test
  void thePrimaryAmongTheHostsIsFoundAlthoughItIsReadOnlyByDefault() throws Exception {
    try (var fixture = new PgFixture()) {
      var a = fixture.copy("a");
      a.configure("default_transaction_read_only = on");
      a.start();
      var b = fixture.standby("b", a);
      var c = fixture.standby("c", a);
      var conninfo =
          Conninfo.of(b.endpoint(), PgFixture.REPLICATION, "west", c.home(), Conninfo.STREAM)
              .toPrimaryAmong(List.of(b.endpoint(), a.endpoint()));

      c.execute(
          "ALTER SYSTEM SET primary_conninfo = $$%s password=repl\\'secret$$"
              .formatted(conninfo.format()));
      c.execute("SELECT pg_reload_conf()");

      var senders =
          "SELECT count(*) FROM pg_stat_replication WHERE application_name = 'west' AND state ="
              + " 'streaming'";
      PgFixture.eventually(() -> a.query(senders).equals("1"));
    }
  }

  private static String described(TestHost host, PgFixture.Node first, PgFixture.Node second) {
    var source = Map.of("host", "127.0.0.1,127.0.0.1", "port", first.port() + "," + second.port());
    var view =
        new NodeView(
            "west",
            Statuses.of(host.name()),
            InstanceDetail.NONE,
            true,
            Duration.ZERO,
            Optional.of(host.name()),
            Optional.empty(),
            new TreeMap<>(),
            new TreeMap<>(),
            List.of(host.name()),
            Optional.empty(),
            Optional.empty(),
            DynamicSettingsReader.read(Map.of("standby_cluster", source)).settings(),
            Duration.ZERO,
            "stay",
            WritePathStatus.HEALTHY,
            FailoverLog.EMPTY,
            Optional.empty());
    return new SourceChecks(host.postgres, view).describe().text();
  }
}
