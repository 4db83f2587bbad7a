package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.ConfigurationReview;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class HostSizingTest {
  private static final DynamicSettings SIZED =
      DynamicSettingsReader.read(
              Map.of(
                  "postgresql",
                  Map.of("host_percent", 100, "parameters", Map.of("work_mem", "3MB"))))
          .settings();

  @Test
  void aServerKeepsItsSizeUntilItStopsAndTheOperatorOverridesIt() throws Exception {
    try (var host = new TestHost("a")) {
      assertThat(host.postgres.initialise(SIZED, () -> HostClock.bootMillis() + 600_000, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      var sizing = new HostSizing(host.agent, SIZED);
      var first = sizing.parameters();
      assertThat(first)
          .containsOnlyKeys(
              "effective_cache_size", "maintenance_work_mem", "max_wal_size", "min_wal_size");
      for (var each : first.entrySet()) {
        assertThat(
                host.query(
                    "SELECT setting FROM pg_file_settings WHERE applied AND name = '%s'"
                        .formatted(each.getKey())))
            .isEqualTo(each.getValue());
      }
      assertThat(new HostSizing(host.agent, host.dynamic()).parameters()).isEmpty();

      Files.writeString(
          Files.createDirectory(host.root().resolve("proc")).resolve("meminfo"),
          "MemTotal: 524288 kB\n");
      var shrunk = new HostSizing(host.agent, SIZED, new HostMemory(host.root()));
      shrunk.refresh();
      assertThat(shrunk.parameters()).isEqualTo(first);

      Files.writeString(
          Files.createDirectory(host.dataDir().resolve("conf.d")).resolve("own.conf"),
          "# own\r\n  MIN_WAL_SIZE='96MB'");
      Files.writeString(
          host.dataDir().resolve(ConfLocation.BASE),
          "include_dir 'conf.d'\nmax_wal_size = 1GB\n",
          StandardOpenOption.APPEND);
      host.execute("ALTER SYSTEM SET maintenance_work_mem = '17MB'");
      assertThat(host.postgres.configure(SIZED, RestoreLimit.NONE))
          .isInstanceOf(Outcome.Done.class);
      TestHost.eventually("the reload", () -> host.answers("SHOW min_wal_size", "96MB"));
      assertThat(host.query("SHOW max_wal_size")).isEqualTo("1GB");
      assertThat(host.query("SHOW maintenance_work_mem")).isEqualTo("17MB");
      assertThat(new ConfigurationReview(host.postgres).problems(SIZED, false, Optional.empty()))
          .isEmpty();

      assertThat(host.postgres.stop(true)).isInstanceOf(Outcome.Done.class);
      shrunk.refresh();
      assertThat(sizing.text())
          .contains("512 MB of memory")
          .endsWith(": effective_cache_size=384MB");
    }
  }
}
