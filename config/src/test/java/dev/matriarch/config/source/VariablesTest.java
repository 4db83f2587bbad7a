package dev.matriarch.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.Loading;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult.Invalid;
import dev.matriarch.config.SettingsResult.Loaded;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VariablesTest {
  private static final Map<String, String> CONTAINER =
      Map.of(
          "PATRONI_SCOPE", "demo",
          "PATRONI_NAME", "pg2",
          "PATRONI_CLUSTER_MEMBERS", "pg1,pg2,pg3",
          "PATRONI_RESTAPI_LISTEN", "0.0.0.0:8008",
          "PATRONI_RESTAPI_CONNECT_ADDRESS", "pg2:8008",
          "PATRONI_POSTGRESQL_LISTEN", "0.0.0.0:5432",
          "PATRONI_POSTGRESQL_CONNECT_ADDRESS", "pg2:5432",
          "PATRONI_POSTGRESQL_DATA_DIR", "/srv/pg/data",
          "PATRONI_REPLICATION_USERNAME", "replicator",
          "PATRONI_REPLICATION_PASSWORD", "0123");

  @TempDir private Path directory = Path.of("");

  private static ConfigurationSource variables(Map<String, String> more) {
    var all = new HashMap<>(CONTAINER);
    all.putAll(more);
    return new ConfigurationSource(Optional.empty(), all);
  }

  private Path file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  private static ConfigurationSource source(Path path, Map<String, String> environment) {
    return new ConfigurationSource(Optional.of(path), environment);
  }

  private static List<String> problems(ConfigurationSource source) {
    var result = SettingsLoader.load(source);
    assertThat(result).isInstanceOf(Invalid.class);
    return ((Invalid) result).problems().stream().map(Problem::format).toList();
  }

  private static Loaded loaded(ConfigurationSource source) {
    return Loading.loaded(SettingsLoader.load(source));
  }

  @Test
  void aListMayHaveIpv6AddressesInQuotes() {
    var source =
        variables(
            Map.of(
                "PATRONI_CLUSTER_MEMBERS", "",
                "PATRONI_CLUSTER_CONNECT_ADDRESS", "pg2:7400",
                "PATRONI_ETCD3_HOSTS", "'[::1]:2379','[::1]:2380'",
                "PATRONI_ETCD3_VERIFY_HOSTNAME", "off"));

    var etcd = loaded(source).settings().store().orElseThrow();

    assertThat(etcd.members())
        .map(Object::toString)
        .containsExactly("http://[::1]:2379", "http://[::1]:2380");
    assertThat(etcd.verification()).isEqualTo(EtcdSettings.Verification.CHAIN);
  }

  @Test
  void aContainerNeedsNoFile() {
    var loaded = loaded(variables(Map.of()));

    assertThat(loaded.warnings()).isEmpty();
    assertThat(loaded.settings().name()).isEqualTo(new NodeId("pg2"));
    assertThat(loaded.settings().cluster().members())
        .containsEntry(new NodeId("pg3"), new Endpoint("pg3", 7400))
        .hasSize(3);
    assertThat(loaded.settings().postgresql().orElseThrow().replication().password())
        .contains("0123");
  }

  @Test
  void membersMayHaveAddresses() {
    for (var members :
        List.of(
            "pg1: 10.0.0.1:7401, pg2: 10.0.0.2",
            "{pg1: '10.0.0.1:7401', pg2: 10.0.0.2}",
            "pg1: 10.0.0.1:7401\npg2: 10.0.0.2\n")) {
      assertThat(
              loaded(variables(Map.of("PATRONI_CLUSTER_MEMBERS", members)))
                  .settings()
                  .cluster()
                  .members())
          .containsEntry(new NodeId("pg1"), new Endpoint("10.0.0.1", 7401))
          .containsEntry(new NodeId("pg2"), new Endpoint("10.0.0.2", 7400))
          .hasSize(2);
    }
    assertThat(
            loaded(variables(Map.of("PATRONI_CLUSTER_MEMBERS", "[pg1:7401, pg2]")))
                .settings()
                .cluster()
                .members())
        .containsEntry(new NodeId("pg1"), new Endpoint("pg1", 7401));
  }

  @Test
  void variablesWinOverTheFileAndLeaveTheRestOfIt() throws IOException {
    var file =
        file(
            "node.yml",
            """
            scope: ${PATRONI_SCOPE}
            name: node1
            restapi: {listen: '*:8008', connect_address: '10.0.0.1:8008', server_tokens: Minimal}
            log: {loggers: {one: INFO, other: INFO}}
            tags: {nosync: true}
            """);
    var more = new HashMap<>(CONTAINER);
    more.put("PATRONI_LOG_LOGGERS", "other: DEBUG");
    more.put("PATRONI_LOGLEVEL", "WARNING");
    more.put("PATRONI_LOG_FILE_SIZE", "1000");
    more.put("PATRONI_RESTAPI_ALLOWLIST", "'10.0.0.0/8','127.0.0.1'");
    more.put("PATRONI_RESTAPI_ALLOWLIST_INCLUDE_MEMBERS", "on");
    more.put("PATRONI_RESTAPI_USERNAME", "admin");
    more.put("PATRONI_RESTAPI_PASSWORD", "hidden-word");

    var settings = loaded(source(file, more)).settings();

    assertThat(settings.scope()).isEqualTo("demo");
    assertThat(settings.name()).isEqualTo(new NodeId("pg2"));
    assertThat(settings.tags().values()).containsEntry("nosync", true);
    assertThat(settings.restApi().connectAddress()).isEqualTo(new Endpoint("pg2", 8008));
    assertThat(settings.restApi().allowlist().hosts()).hasSize(2).doesNotContainNull();
    assertThat(settings.restApi().allowlist().members()).isTrue();
    assertThat(settings.restApi().authentication().orElseThrow().password())
        .isEqualTo("hidden-word");
    assertThat(settings.log().loggers())
        .containsEntry("one", "INFO")
        .containsEntry("other", "DEBUG");
    assertThat(settings.log().level()).isEqualTo("WARNING");
    assertThat(settings.log().fileSizeBytes()).isEqualTo(1000);
  }

  @Test
  void theBootstrapCanBeConfiguredWithoutAFile() {
    var bootstrap =
        loaded(
                variables(
                    Map.of(
                        "PATRONI_BOOTSTRAP_DCS",
                        "synchronous_mode: quorum\npostgresql:\n  parameters: {work_mem: 8MB}\n",
                        "PATRONI_BOOTSTRAP_PG_HBA",
                        "local all all peer\nhost all app,web 10.0.0.0/8 scram-sha-256\n",
                        "PATRONI_BOOTSTRAP_INITDB",
                        "encoding: UTF8, data-checksums")))
            .settings()
            .bootstrap();

    assertThat(bootstrap.dcs()).containsEntry("synchronous_mode", "quorum");
    assertThat(bootstrap.pgHba())
        .containsExactly("local all all peer", "host all app,web 10.0.0.0/8 scram-sha-256");
    assertThat(bootstrap.initdb()).containsExactly("encoding=UTF8", "data-checksums");
  }

  @Test
  void anErrorNamesTheVariableAndTheKey() {
    assertThat(
            problems(
                variables(
                    Map.of(
                        "PATRONI_RESTAPI_LISTEN", "pg2:http",
                        "PATRONI_CLUSTER_MEMBERS", "pg1,pg3",
                        "PATRONI_SUPERUSER_PASSWORD", "${hidden-word}",
                        "PATRONI_LOG_LOGGERS", "- a"))))
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).startsWith("PATRONI_RESTAPI_LISTEN: restapi.listen is 'pg2:http'"),
            it ->
                assertThat(it)
                    .startsWith("PATRONI_CLUSTER_MEMBERS: cluster.members.pg2 is missing: "),
            it ->
                assertThat(it)
                    .startsWith("PATRONI_SUPERUSER_PASSWORD: ")
                    .doesNotContain("hidden-word"),
            it ->
                assertThat(it)
                    .startsWith(
                        "PATRONI_LOG_LOGGERS: log.loggers is '- a': Specify name-value pairs"));
  }

  @Test
  void theErrorForAMissingKeySuggestsTheFileOrAVariable() throws IOException {
    assertThat(problems(source(file("node.yml", "scope: demo\n"), Map.of())))
        .anySatisfy(
            it -> assertThat(it).contains("name is missing: ").endsWith("Or set PATRONI_NAME."));
    assertThat(problems(new ConfigurationSource(Optional.empty(), Map.of("PATRONI_SCOPE", "demo"))))
        .anySatisfy(it ->
            assertThat(it)
                .startsWith("restapi.listen is missing: Specify ")
                .endsWith("Or set PATRONI_RESTAPI_LISTEN."));
    assertThat(problems(new ConfigurationSource(Optional.empty(), Map.of("HOME", "/root"))))
        .containsExactly(
            "No configuration was found. Specify a file, or set environment variables, starting"
                + " with PATRONI_SCOPE and PATRONI_NAME.");
  }

  @Test
  void aVariableWithoutEffectIsNamed() {
    assertThat(
            loaded(
                    variables(
                        Map.of(
                            "PATRONI_RESTAPI_LISTN", "a",
                            "PATRONI_TTL", "30",
                            "PATRONI_TAGS_DC", "dc1",
                            "PATRONI_POSTGRESQL_AUTHENTICATION__SUPERUSER__PASSWORD", "hidden-word",
                            "PATRONI_admin_PASSWORD", "hidden-word",
                            "PATRONI_admin_OPTIONS", "createdb",
                            "PATRONI_KUBERNETES_NAMESPACE", "default",
                            "PATRONI_KUBERNETES_PORTS", "[{name: postgresql, port: 5432}]",
                            "PATRONI_NAMESPACE", "/service",
                            "PATRONI_FOO", "")))
                .warnings())
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).startsWith("PATRONI_RESTAPI_LISTN ").contains("_RESTAPI_LISTEN?"),
            it -> assertThat(it).startsWith("PATRONI_TTL ").contains("'bootstrap.dcs.ttl'"),
            it -> assertThat(it).startsWith("PATRONI_TAGS_DC ").contains("'tags.dc'"),
            it -> assertThat(it).contains("Did you mean PATRONI_SUPERUSER_PASSWORD?"),
            it ->
                assertThat(it)
                    .startsWith("PATRONI_admin_OPTIONS, PATRONI_admin_PASSWORD have no effect: "),
            it -> assertThat(it).startsWith("PATRONI_KUBERNETES_… has no effect: "),
            it ->
                assertThat(it)
                    .isEqualTo("these keys are not needed and have no effect: PATRONI_NAMESPACE"));
  }

  @Test
  void unrelatedVariablesCauseNoWarning() {
    var others =
        Map.of(
            "PATRONI_SERVICE_HOST", "10.0.0.8",
            "PATRONI_PORT_8008_TCP_ADDR", "10.0.0.8",
            "PATRONI_REPLICA_SERVICE_PORT", "5432",
            "PATRONI_VERSION", "4.1.4");

    assertThat(loaded(variables(others)).warnings()).isEmpty();
  }

  @Test
  void oneVariableCanHoldTheWholeFile() throws IOException {
    var whole =
        """
        scope: demo
        name: node1
        cluster: {members: {node1: 10.0.0.1}}
        restapi: {listen: 10.0.0.1}
        postgresql: {listen: 10.0.0.1, data_dir: /srv/pg, authentication: {replication: {username: r}}}
        """;
    var others = Map.of("PATRONI_CONFIGURATION", whole, "PATRONI_NAME", "node2");
    var loaded = loaded(new ConfigurationSource(Optional.empty(), others));

    assertThat(loaded.settings().name()).isEqualTo(new NodeId("node1"));
    assertThat(loaded.warnings())
        .containsExactly(
            "PATRONI_NAME has no effect: PATRONI_CONFIGURATION contains the entire configuration");
    assertThat(
            problems(
                new ConfigurationSource(
                    Optional.empty(),
                    Map.of(
                        "PATRONI_CONFIGURATION",
                        whole.replace("listen: 10.0.0.1}", "listen: a:b}")))))
        .first()
        .asString()
        .startsWith("PATRONI_CONFIGURATION, line 4: restapi.listen is 'a:b': ")
        .doesNotContain("Or set ");
    assertThat(
            loaded(source(file("node.yml", whole), Map.of("PATRONI_CONFIGURATION", whole)))
                .warnings())
        .containsExactly(
            "PATRONI_CONFIGURATION has no effect: the specified configuration file takes"
                + " precedence");
  }

  @Test
  void theFilesOfADirectoryCountInTheOrderOfTheirNames() throws IOException {
    file("00-all.yml", "scope: demo\nrestapi: {listen: 10.0.0.1}\ntags: {a: 1, b: 1}\netcd: {}\n");
    file(
        "10-node.yaml",
        "name: node1\ncluster: {members: {node1: 10.0.0.1}}\ntags: {b: 2}\netcd:\n");
    file("20-empty.yml", "# nothing yet\n");
    var last = file("30-postgres.yml", "postgresql:\n  listen: 10.0.0.1:x\n  data_dir: /srv/pg\n");
    file("notes.txt", "name: other");
    Files.createDirectory(directory.resolve("40.yml"));

    assertThat(problems(source(directory, Map.of())))
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).startsWith("30-postgres.yml, line 2: postgresql.listen is '10.0"),
            it -> assertThat(it).contains("postgresql.connect_address is missing"),
            it -> assertThat(it).contains("postgresql.authentication.replication is missing"));
    Files.delete(last);
    file("30-witness.yml", "cluster: {data_dir: /srv/witness}");
    var loaded = loaded(source(directory, Map.of()));
    assertThat(loaded.warnings()).isEmpty();
    assertThat(loaded.settings().tags().values()).containsEntry("a", 1).containsEntry("b", 2);
    file("50-broken.yml", "a: [");
    assertThat(problems(source(directory, Map.of())))
        .singleElement()
        .asString()
        .startsWith("50-broken.yml: The file is not valid YAML at line ");
  }

  @Test
  void theConfigurationIsPrintedWithoutSecrets() throws IOException {
    var file =
        file(
            "node.yml",
            """
            name: on
            restapi: {authentication: {username: admin, password: hidden-word}}
            bootstrap:
              dcs: {ttl: 5, synchronous_mode: on, note: 'on'}
              initdb: [data-checksums, encoding: UTF8]
            postgresql:
              parameters:
                password_encryption: scram-sha-256
                archive_command: "PGPASSWORD='hidden-word' push --password hidden-word https://u:hidden-word@h/%p"
            """);

    assertThat(
            PrintedConfiguration.of(
                source(
                    file,
                    Map.of("PATRONI_NAME", "0123", "PATRONI_REWIND_PASSWORD", "hidden-word"))))
        .hasValue(
            """
            name: '0123' # PATRONI_NAME
            restapi:
              authentication:
                username: admin
                password: (hidden)
            bootstrap:
              dcs:
                ttl: 5
                synchronous_mode: on
                note: 'on'
              initdb:
              - data-checksums
              - encoding: UTF8
            postgresql:
              parameters:
                password_encryption: scram-sha-256
                archive_command: PGPASSWORD=(hidden) push --password (hidden) https://u:(hidden)@h/%p
              authentication:
                rewind:
                  password: (hidden) # PATRONI_REWIND_PASSWORD
            """);
  }
}
