package dev.matriarch.actors.wal;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** As a member that returns after a switchover, and first follows the leader that it knew. */
@Tag("postgres")
class ChangedUpstreamTest {
  @Test
  void aStandbyChangesItsUpstreamAlsoAtTheEndOfATimeline() throws Exception {
    var source = WalScene.server("a", TestPrograms.BINARIES.directory());
    var member = WalScene.server("b", TestPrograms.BINARIES.directory());
    try (var leader = source.host();
        var host = member.host()) {
      WalStatesTest.initialize(source);
      source.copyTo(member);
      source.startStandby();
      var stall = host.dataDir().resolve("stall");
      var dynamic = withSlowArchive(leader.dataDir().resolve("pg_wal"), stall);
      var first = upstream(leader, "127.0.0.1");
      PgFixture.assertDone(host.postgres.startStandby(dynamic, Optional.of(first), _ -> {}));
      awaitStream(host, "127.0.0.1");

      Files.createFile(stall);
      leader.execute("SELECT pg_promote()");
      leader.execute("INSERT INTO t VALUES (1)");
      leader.execute("SELECT pg_switch_wal()");
      TestHost.eventually(
          "replay asks the archive for the next timeline",
          () -> Files.exists(Path.of(stall + ".reached")));
      PgFixture.assertDone(host.postgres.follow(dynamic, upstream(leader, "localhost"), false));
      TestHost.eventually(
          "the reload", () -> host.query("SHOW primary_conninfo").contains("host=localhost"));
      Files.delete(stall);

      awaitStream(host, "localhost");
    }
  }

  private static DynamicSettings withSlowArchive(Path archive, Path stall) {
    var command =
        "while [ -e %s ]; do touch %<s.reached; sleep 0.1; done; cp %s/%%f %%p"
            .formatted(stall, archive);
    var section = Map.of("use_slots", false, "parameters", Map.of("restore_command", command));
    return DynamicSettingsReader.read(Map.of("postgresql", section)).settings();
  }

  private static Upstream upstream(TestHost server, String address) {
    var endpoint = new Endpoint(address, server.endpoint().port());
    return new Upstream(server.name(), endpoint, RestoreLimit.NONE, true);
  }

  private static void awaitStream(TestHost standby, String address) throws Exception {
    var streams =
        "SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming' AND sender_host = '%s'"
            .formatted(address);
    TestHost.eventually("the stream from " + address, () -> standby.answers(streams, "1"));
  }
}
