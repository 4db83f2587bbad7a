package dev.matriarch.actors.operation;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.postgres.FailoverRehearsal;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.status.failover.Rehearsal;
import java.nio.file.Files;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class FenceWorkTest {
  @Test
  void theFenceAndItsRehearsalUseThePasswordInEffect() throws Exception {
    try (var server = new TestHost("a")) {
      var settings = new Latest<>(server.agent);
      var host = new PostgresHost(settings::get, server.postgres.resources());
      var dynamic = server.dynamic();
      var work = new FenceWork(host, _ -> {});
      var rehearsal = new FailoverRehearsal(host, work::fenceWith, dynamic, Map.of());
      assertDone(host.initialise(dynamic, () -> HostClock.bootMillis() + 600_000, _ -> {}));
      server.execute("ALTER ROLE postgres PASSWORD 'next:\\secret'");
      assertDone(host.stop(false));
      assertDone(host.startStandby(dynamic, Optional.empty(), _ -> {}));
      assertThat(work.prepare(dynamic)).isFalse();
      assertThat(rehearsal.run().fenceFailure().orElseThrow()).contains("password authentication");

      var file = server.root().resolve("agent.yml");
      Files.writeString(file, Files.readString(file).replace("super:", "next:"));
      settings.set(((SettingsResult.Loaded) SettingsLoader.load(file)).settings());

      assertThat(rehearsal.run()).isEqualTo(Rehearsal.PASSED);
      assertDone(work.fence(dynamic).outcome());
    }
  }
}
