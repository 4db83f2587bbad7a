package dev.matriarch.actors.upkeep;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.data.ArchiveReader;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.UnarchivedWalRules.Peers;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.SegmentRange;
import dev.matriarch.protocol.timeline.TimelineHistory;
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

  @Test
  void theFileOfASkippedTimelineIsArchivedOnlyIfTheArchiveHasNoneOfThatName() throws Exception {
    try (var host = primary("")) {
      var archive = Files.createDirectory(host.root().resolve("archive"));
      FileOwner.like(host.dataDir()).own(archive);
      host.execute("ALTER SYSTEM SET archive_mode = on");
      host.execute("ALTER SYSTEM SET archive_command = 'cp %%p %s/%%f'".formatted(archive));
      var used = "1\t0/3000000\tpromoted\n";
      for (var timeline : List.of(2, 4)) {
        var file = Files.writeString(archive.resolve(WalName.history(timeline)), used);
        FileOwner.like(host.dataDir()).own(file);
      }
      var names = List.of(WalName.history(2), WalName.history(3));
      for (var name : names) {
        var file = Files.createFile(host.dataDir().resolve("pg_wal").resolve(name));
        FileOwner.like(host.dataDir()).own(file);
      }
      assertThat(host.postgres.unarchivedWal().keep(names)).isEmpty();
      var kept = host.postgres.unarchivedWal().directories().getFirst();
      var reader = new ArchiveReader(host.dataDir(), "cp %s/%%f %%p".formatted(archive));
      var backlog = new ArchiveBacklog(WalName.segment(4, 0, 1 << 20), List.of());

      new WalOffers(host.postgres, () -> Optional.of(reader))
          .offer(
              kept,
              names,
              Peers.of(host.name(), Optional.of(backlog), List.of()),
              Lineage.ofWal(4, TimelineHistory.parse(used), 1 << 20));

      assertThat(archive.resolve(names.getFirst())).hasContent(used);
      assertThat(archive.resolve(names.getLast())).exists();
      assertThat(kept.files()).isEmpty();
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
