package dev.matriarch.replacement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("timing")
class WalSwitchTest {
  @Test
  void theWaitEndsOnlyIfTheArchiverMakesNoProgress() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    var broken = root.resolve("broken");
    var slow = ", archive_mode: 'on', archive_command: 'sleep 1; test ! -e %s'".formatted(broken);
    try (var host = new TestHost("a", root, slow, "  pg_ctl_timeout: 4\n")) {
      assertThat(
              host.postgres.initialise(
                  host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      host.execute(
          "SELECT pg_logical_emit_message(false, 'x', 'x'), pg_switch_wal() FROM generate_series(1,"
              + " 6)");
      var wait = new WalSwitch(host.postgres);

      wait.run();
      assertThat(new ArchiveQueue(host.dataDir()).next()).isEmpty();

      Files.createFile(broken);
      assertThatThrownBy(wait::run).hasMessageContaining("no progress for 4 s");
    }
  }
}
