package dev.matriarch.actors.upkeep;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class WalSetAsideTest {
  @Test
  void aCrashedPrimaryWithoutArchivingSetsNothingAside() throws Exception {
    try (var host = primary("")) {
      fillSegment(host);
      host.postgres.stop(true);
      var tools = host.postgres.resources().tools().found().orElseThrow();
      assertDone(
          new CrashRecovery(tools.binaries(), tools.user(), host.dataDir(), TestHost.PATIENCE)
              .run());
      assertThat(new ArchiveQueue(host.dataDir()).pending())
          .as("left by the recovery")
          .isNotEmpty();

      new WalSetAside(host.postgres, Optional.empty()).run(true);

      assertThat(host.postgres.unarchivedWal().directories()).isEmpty();
      assertThat(archived(host)).isEmpty();
    }
  }

  @Test
  void lostWalIsNoFailureWithoutArchiving() throws Exception {
    try (var host = primary("")) {
      host.postgres.stop(true);
      Files.move(host.dataDir().resolve("pg_wal"), host.root().resolve("lost"));

      assertThatNoException()
          .isThrownBy(() -> new WalSetAside(host.postgres, Optional.empty()).run(true));
    }
  }

  private static TestHost primary(String parameters) throws IOException {
    var root = TestPlace.directory("matriarch-actors");
    var host = new TestHost("a", root, parameters, "initdb: [{wal-segsize: 1}]", "");
    assertDone(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    return host;
  }

  private static String fillSegment(TestHost host) throws Exception {
    host.execute("SELECT pg_logical_emit_message(true, 'x', 'x')");
    return host.query("SELECT pg_walfile_name(pg_switch_wal())");
  }

  private static List<SegmentRange> archived(TestHost host) throws IOException {
    return host.postgres.archivedRanges(WalOrigin.of(host.dataDir()).orElseThrow()).read();
  }
}
