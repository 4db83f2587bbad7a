package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.matriarch.config.SettingsResult.Invalid;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsLoaderTest {

  @Test
  void theSampleLoadsWithoutWarnings() throws IOException {
    try (var sample = SettingsLoader.class.getResourceAsStream("sample.yml")) {
      var text = new String(sample.readAllBytes(), StandardCharsets.UTF_8);
      var loaded = Loading.loaded(SettingsLoader.parse(text));

      assertThat(loaded.warnings()).isEmpty();
      assertThat(loaded.settings().unused()).isEmpty();
      assertThat(loaded.settings().cluster().members()).hasSize(3);
    }
  }

  @Test
  void theSampleShowsTheDefaultsOfTheDynamicConfiguration() throws IOException {
    try (var sample = SettingsLoader.class.getResourceAsStream("sample.yml")) {
      var text = new String(sample.readAllBytes(), StandardCharsets.UTF_8);
      var dcs = Loading.loaded(SettingsLoader.parse(text)).settings().bootstrap().dcs();
      var written = DynamicSettingsReader.read(dcs).settings();
      var defaults = DynamicSettingsReader.read(Map.of()).settings();

      assertThat(written)
          .usingRecursiveComparison()
          .ignoringFields("parameters", "synchronous", "ttl")
          .isEqualTo(defaults);
      // The default mode is Patroni's, for compatibility; the sample chooses one without data loss.
      assertThat(written.synchronous())
          .usingRecursiveComparison()
          .ignoringFields("mode", "strictness")
          .isEqualTo(defaults.synchronous());
      assertThat(written.synchronous().mode()).isEqualTo(SyncMode.QUORUM);
      assertThat(written.synchronous().strictness()).isEqualTo(Strictness.AFTER_FIRST_STANDBY);
    }
  }

  @Test
  void aNewSynchronousClusterGetsALongLeaseUnlessItNamesOne() throws IOException {
    var smallest = Files.readString(Path.of("src/test/resources/good/minimal.yml"));
    Function<String, Map<String, Object>> dcs =
        keys ->
            Loading.loaded(
                    SettingsLoader.parse(smallest + "bootstrap: {dcs: {%s}}".formatted(keys)))
                .settings()
                .bootstrap()
                .dcs();

    assertThat(dcs.apply("synchronous_mode: quorum")).containsEntry("ttl", 15);
    assertThat(
            DynamicSettingsReader.read(dcs.apply("synchronous_mode: true, ttl: 7"))
                .settings()
                .ttl())
        .hasSeconds(7);
    assertThat(dcs.apply("synchronous_mode: false")).doesNotContainKey("ttl");
  }

  @Test
  void aFileWrittenForPatroniKeepsItsMeaning() {
    var settings = Loading.good("patroni.yml");

    assertThat(settings.scope()).isEqualTo("batman");
    assertThat(settings.cluster().members())
        .containsEntry(new NodeId("db-3"), new Endpoint("10.0.0.3", 7400));
    assertThat(settings.cluster().connectAddress()).isEqualTo(new Endpoint("10.0.0.1", 7400));
    assertThat(settings.cluster().listen()).isEqualTo(new Endpoint("0.0.0.0", 7400));
    assertThat(settings.restApi().serverTokens()).isEqualTo(ServerTokens.PRODUCT_ONLY);
    assertThat(settings.restApi().httpExtraHeaders())
        .containsEntry("X-Frame-Options", "SAMEORIGIN");
    assertThat(settings.bootstrap().initdb())
        .containsExactly("encoding=UTF8", "locale=C.UTF-8", "data-checksums");
    assertThat(settings.log().level()).isEqualTo("WARNING");
    assertThat(settings.log().fileSizeBytes()).isEqualTo(10 << 20);
    assertThat(settings.log().loggers()).containsEntry("org.example", "DEBUG");
    assertThat(settings.watchdog().mode()).isEqualTo(WatchdogSettings.Mode.OFF);
    assertThat(settings.tags().values())
        .containsOnly(
            entry("nofailover", true),
            entry("failover_priority", 5),
            entry("clonefrom", true),
            entry("zone", "a"),
            entry("rack", 7));
    assertThat(settings.unused()).containsKeys("etcd3", "namespace", "postgresql.proxy_address");
  }

  @Test
  void thePostgresSectionOfPatroniKeepsItsMeaning() {
    var postgres = Loading.good("patroni.yml").postgresql().orElseThrow();

    assertThat(postgres.listenAddresses()).isEqualTo("0.0.0.0");
    assertThat(postgres.port()).isEqualTo(5433);
    assertThat(postgres.pgpass()).isEqualTo(Path.of("/tmp/pgpass0"));
    assertThat(postgres.useUnixSocket()).isTrue();
    assertThat(postgres.pgCtlTimeout()).isEqualTo(Duration.ofMinutes(2));
    assertThat(postgres.superuser())
        .isEqualTo(
            new Credentials(
                "postgres",
                Optional.of("hidden-word"),
                new TreeMap<>(Map.of("sslmode", "prefer"))));
    assertThat(postgres.replication().password()).contains("0123");
    assertThat(postgres.basebackup())
        .containsOnly(
            entry("verbose", List.of("")),
            entry("max-rate", List.of("100M")),
            entry("checkpoint", List.of("fast")));
    assertThat(postgres.parameters())
        .containsOnly(
            entry("log_statement", "ddl"),
            entry("log_file_mode", "0600"),
            entry("fsync", "on"),
            entry("jit", "off"),
            entry("random_page_cost", "1.1"),
            entry("max_connections", "300"),
            entry("pg_stat_statements.max", "1000"),
            entry("restore_command", "cp /archive/%f %p"));
  }

  @Test
  void theFirstDynamicConfigurationHasNothingLocalOrSecret() {
    var dcs = Loading.good("patroni.yml").bootstrap().dcs();

    assertThat(dcs).containsEntry("ttl", 30).containsEntry("synchronous_mode", false);
    assertThat(dcs.get("postgresql"))
        .isEqualTo(
            Map.of(
                "use_pg_rewind",
                false,
                "parameters",
                Map.of("max_connections", 200, "hot_standby", "on")));
    assertThat(DynamicSettingsReader.read(dcs).settings().primaryStartTimeout())
        .contains(Duration.ofMinutes(2));
  }

  @Test
  void whetherDataAreRewoundIsForTheMembersFileToSay() throws IOException {
    var file = Files.readString(Path.of("src/test/resources/good/minimal.yml"));
    var written = Loading.loaded(SettingsLoader.parse(file)).settings().postgresql().orElseThrow();

    for (var ofAll : List.of(true, false)) {
      var dynamic =
          DynamicSettingsReader.read(Map.of("postgresql", Map.of("use_pg_rewind", ofAll)))
              .settings();
      assertThat(written.rewinds(dynamic)).isEqualTo(ofAll);
      for (var own : List.of(true, false)) {
        var text = file.replace("postgresql:\n", "postgresql:\n  use_pg_rewind: " + own + "\n");
        var postgres =
            Loading.loaded(SettingsLoader.parse(text)).settings().postgresql().orElseThrow();
        assertThat(postgres.rewinds(dynamic)).isEqualTo(own);
      }
    }
  }

  @Test
  void aFileThatOtherToolsGenerateForPatroniIsAccepted() {
    var settings = Loading.good("other-programs.yml");

    assertThat(settings.name()).isEqualTo(new NodeId("node1"));
    assertThat(settings.restApi().listen()).isEqualTo(new Endpoint("0.0.0.0", 8008));
    assertThat(settings.postgresql().orElseThrow().binDir()).isEmpty();
    assertThat(settings.log().fileNum()).isEqualTo(10_080);
  }

  @Test
  void aWitnessHasNoPostgres() {
    var settings = Loading.good("witness.yml");

    assertThat(settings.postgresql()).isEmpty();
    assertThat(settings.cluster().dataDir()).isEqualTo(Path.of("/srv/matriarch"));
    assertThat(settings.cluster().members())
        .containsEntry(new NodeId("node2"), new Endpoint("2001:db8::2", 7400));
  }

  @Test
  void relativeDirectoriesAreMadeAbsolute() {
    var postgres = Loading.good("loopback.yml").postgresql().orElseThrow();

    assertThat(postgres.dataDir()).isEqualTo(Path.of("demo/node1/data").toAbsolutePath());
  }

  @Test
  void anchorsAndMergeKeysAreFollowed() {
    var settings = Loading.good("anchors.yml");
    var postgres = settings.postgresql().orElseThrow();

    assertThat(settings.name()).isEqualTo(new NodeId("main"));
    assertThat(postgres.replication())
        .isEqualTo(new Credentials("replicator", Optional.of("hidden-word")));
    assertThat(postgres.listenAddresses()).isEqualTo("10.0.0.1,::1");
  }

  @Test
  void certificatesThatExistAreTaken(@TempDir Path dir) throws IOException {
    for (var name : List.of("a.crt", "a.key", "ca.crt")) {
      Files.writeString(dir.resolve(name), "-");
    }
    var file =
        Files.readString(Path.of("src/test/resources/good/minimal.yml"))
            .replace(
                "cluster:\n",
                "cluster:\n  tls: {certfile: %1$s/a.crt, keyfile: %1$s/a.key, cafile: %1$s/ca.crt, names: [\"*.db\"]}\n"
                    .formatted(dir));

    assertThat(Loading.loaded(SettingsLoader.parse(file)).settings().cluster().tls())
        .contains(
            new ClusterSettings.Tls(
                dir.resolve("a.crt"),
                dir.resolve("a.key"),
                dir.resolve("ca.crt"),
                List.of("*.db")));
  }

  @Test
  void theConfigurationMayBeElsewhereAndRolesMayHaveCertificates(@TempDir Path dir)
      throws IOException {
    var own = Files.writeString(dir.resolve("own"), "");
    var minimal = Files.readString(Path.of("src/test/resources/good/minimal.yml"));
    var file =
        minimal.replace(
                "hidden-word}",
                "hidden-word, sslmode: verify-full, sslkey: %s, sslrootcert: system}"
                    .formatted(own))
            + "  config_dir: /etc/postgresql/15/main\n  custom_conf: %s\n".formatted(own);

    var postgres = Loading.loaded(SettingsLoader.parse(file)).settings().postgresql().orElseThrow();

    assertThat(postgres.configDir()).isEqualTo(Path.of("/etc/postgresql/15/main"));
    assertThat(postgres.customConf()).contains(own);
    assertThat(postgres.replication().tls())
        .containsOnly(
            entry("sslmode", "verify-full"),
            entry("sslkey", own.toString()),
            entry("sslrootcert", "system"));
    assertThat(Loading.problems(file.replace(own.toString(), "/none").replace("-full", "")))
        .extracting(Problem::path)
        .containsExactly(
            "postgresql.authentication.replication.sslmode",
            "postgresql.authentication.replication.sslkey",
            "postgresql.custom_conf");
  }

  @Test
  void aRepeatedOptionKeepsAllItsValues() throws IOException {
    var file =
        Files.readString(Path.of("src/test/resources/good/minimal.yml"))
            + "  basebackup: [{tablespace-mapping: /a=/b}, {tablespace-mapping: /c=/d}]\n"
            + "bootstrap: {initdb: [{set: a=1}, {set: b=2}]}\n";
    var settings = Loading.loaded(SettingsLoader.parse(file)).settings();

    assertThat(settings.postgresql().orElseThrow().basebackup())
        .containsEntry("tablespace-mapping", List.of("/a=/b", "/c=/d"));
    assertThat(settings.bootstrap().initdb()).containsExactly("set=a=1", "set=b=2");
  }

  @Test
  void theWalDirectoryHasTwoNamesAndIsOutsideTheData() throws IOException {
    var minimal = Files.readString(Path.of("src/test/resources/good/minimal.yml"));
    var patroni = minimal + "  basebackup: {waldir: /wal/main}\n";
    for (var file : List.of(patroni, minimal + "  wal_dir: /wal/main\n")) {
      var postgres = Loading.loaded(SettingsLoader.parse(file)).settings().postgresql();
      assertThat(postgres.orElseThrow().walDir()).contains(Path.of("/wal/main"));
    }
    for (var file : List.of(patroni + "  wal_dir: /other\n", minimal + "  wal_dir: /\n")) {
      assertThat(Loading.problems(file))
          .extracting(Problem::path)
          .containsOnly("postgresql.wal_dir");
    }
  }

  @Test
  void leavingTheMembersOutNeverMakesAClusterOfItsOwn() throws IOException {
    var file = Files.readString(Path.of("src/test/resources/good/minimal.yml"));

    for (var members : List.of("members: {}", "members:", "listen: 10.0.0.1", "")) {
      var lonely = file.replace("members: {node1: 10.0.0.1}", members);
      assertThat(Loading.problems(lonely))
          .singleElement()
          .satisfies(it -> assertThat(it.path()).isEqualTo("cluster.members"))
          .satisfies(it -> assertThat(it.allowed()).contains("'members: {node1: 10.0.0.1:7400}'"));
    }
  }

  @Test
  void aPathThatIsNoFileSaysSo(@TempDir Path dir) throws IOException {
    var latin = Files.write(dir.resolve("latin.yml"), new byte[] {'a', ':', ' ', (byte) 0xe4});

    assertThat(sentence(dir.resolve("absent.yml"))).endsWith("does not exist. Check the path.");
    assertThat(sentence(dir)).endsWith("is not valid UTF-8. Save it in that encoding.");
    assertThat(sentence(latin)).contains("is not valid UTF-8");
  }

  @Test
  void aNameOnTwoLinesIsRefused() {
    assertThat(Loading.problems("scope: a\nname: \"a\\nb\"\nrestapi: {listen: 10.0.0.1}\n"))
        .extracting(Problem::path)
        .contains("name");
  }

  private static String sentence(Path file) {
    return ((Invalid) SettingsLoader.load(file)).problems().getFirst().format();
  }
}
