package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsResult.Loaded;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.config.settings.BootstrapSettings;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.settings.LogSettings;
import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Allowlist;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Pins every default, because changing one changes the behavior of running clusters. */
class DefaultsTest {

  @Test
  void theSmallestFileMeansThis() {
    var at = new Endpoint("10.0.0.1", 7400);
    var own = Path.of("/srv/pg/node1.matriarch");
    var members = new TreeMap<>(Map.of(new NodeId("node1"), at));
    var expected =
        new AgentSettings(
            new NodeId("node1"),
            "main",
            new ClusterSettings(at, at, members, members, own, Optional.empty(), false),
            Optional.empty(),
            new RestApiSettings(
                new Endpoint("10.0.0.1", 8008),
                new Endpoint("10.0.0.1", 8008),
                Optional.empty(),
                Allowlist.ANYWHERE,
                Optional.empty(),
                Map.of(),
                ServerTokens.ORIGINAL,
                true,
                ClientTls.DEFAULT),
            Optional.of(
                new PostgresSettings(
                    "10.0.0.1",
                    5432,
                    new Endpoint("10.0.0.1", 5432),
                    Path.of("/srv/pg/node1"),
                    Path.of("/srv/pg/node1"),
                    Optional.empty(),
                    Optional.empty(),
                    own.resolve("pgpass"),
                    new Credentials("postgres", Optional.empty()),
                    new Credentials("replicator", Optional.of("hidden-word")),
                    Optional.empty(),
                    Optional.empty(),
                    false,
                    false,
                    new TreeMap<>(),
                    List.of(),
                    ServerKeys.NONE,
                    Optional.empty(),
                    List.of(),
                    new TreeMap<>(),
                    Duration.ofSeconds(60))),
            new BootstrapSettings(
                Map.of(), List.of(), List.of(), new BootstrapMethod.InitDb(), Optional.empty()),
            ScriptSettings.NONE,
            Tags.NONE,
            new WatchdogSettings(
                WatchdogSettings.Mode.AUTOMATIC,
                Path.of("/dev/watchdog"),
                Duration.ofSeconds(-1),
                false),
            PgBouncerSettings.NONE,
            List.of(),
            new LogSettings("INFO", false, Optional.empty(), 4, 25_000_000, Map.of()),
            Map.of());

    assertThat(SettingsLoader.load(Path.of("src/test/resources/good/minimal.yml")))
        .isEqualTo(new Loaded(expected, List.of()));
  }

  @Test
  void anEmptyDynamicConfigurationMeansThis() {
    var reading = DynamicSettingsReader.read(Map.of());

    assertThat(reading.warnings()).isEmpty();
    assertThat(reading.unused()).isEmpty();
    assertThat(reading.settings()).isEqualTo(DynamicSettings.builder().build());
  }

  @Test
  void withoutParametersPostgresGetsThese() {
    var loaded = Loading.good("minimal.yml");
    var dynamic = DynamicSettingsReader.read(Map.of()).settings();

    assertThat(EffectiveParameters.of(dynamic, loaded.postgresql().orElseThrow(), "main"))
        .isEqualTo(
            Map.ofEntries(
                Map.entry("cluster_name", "main"),
                Map.entry("hot_standby", "on"),
                Map.entry("listen_addresses", "10.0.0.1"),
                Map.entry("max_connections", "100"),
                Map.entry("max_locks_per_transaction", "64"),
                Map.entry("max_prepared_transactions", "0"),
                Map.entry("max_replication_slots", "10"),
                Map.entry("max_wal_senders", "10"),
                Map.entry("max_worker_processes", "8"),
                Map.entry("port", "5432"),
                Map.entry("track_commit_timestamp", "off"),
                Map.entry("wal_keep_size", "128MB"),
                Map.entry("wal_level", "replica"),
                Map.entry("wal_log_hints", "on"),
                Map.entry("wal_retrieve_retry_interval", "1s")));
  }
}
