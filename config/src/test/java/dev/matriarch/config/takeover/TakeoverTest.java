package dev.matriarch.config.takeover;

import static dev.matriarch.config.dynamic.SynchronousKeys.STRICT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import dev.matriarch.config.Loading;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TakeoverTest {
  /** As Patroni writes it: one line, ASCII. */
  private static final String EDITED =
      """
      {"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "synchronous_mode": "quorum", "pause": true, \
      "maximum_lag_on_failover": 33554432, "slots": {"cdc": {"type": "physical"}}, "master_stop_timeout": null, \
      "postgresql": {"use_slots": "on", "pg_hba": ["host all all all md5", null], \
      "parameters": {"max_connections": "500", "archive_mode": true, "wal_level": "logical", "listen_addresses": "*", \
      "archive_command": "copy \\u00e4 \\ud83d\\ude00 %p", "max_wal_senders": 2}}}\
      """;

  @TempDir private Path dataDir = Path.of("");

  private AgentSettings settings() {
    return settings("");
  }

  private AgentSettings settings(String more) {
    return Loading.loaded(
            SettingsLoader.parse(
                """
                scope: main
                name: node1
                restapi: {listen: 127.0.0.1:8008}
                cluster:
                  members: {node1: 127.0.0.1}
                bootstrap:
                  dcs:
                    ttl: 30
                    postgresql:
                      use_slots: true
                      parameters: {max_connections: 100, work_mem: 4MB}
                  pg_hba: [local all all trust]
                postgresql:
                  listen: 127.0.0.1:5432
                  data_dir: %s
                  authentication:
                    replication: {username: replicator, password: secret}
                %s
                """
                    .formatted(dataDir, more)))
        .settings();
  }

  @Test
  void besideMembersOfPatroniItsDefaultsCount() throws IOException {
    Files.writeString(dataDir.resolve(Takeover.FILE), "{\"synchronous_mode\": true}");
    var text =
        """
        scope: main
        name: node1
        restapi: {listen: 127.0.0.1:8008}
        etcd3: {host: 127.0.0.1}
        postgresql:
          listen: 127.0.0.1:5432
          data_dir: %s
          authentication: {replication: {username: replicator, password: secret}}
        """
            .formatted(dataDir);
    var settings = Loading.loaded(SettingsLoader.parse(text)).settings();
    assertThat(((Takeover.Begin) Takeover.of(settings)).settings().bootstrap().dcs())
        .containsEntry("synchronous_mode", true)
        .containsEntry("ttl", 30L)
        .containsEntry("loop_wait", 10L);
  }

  private Takeover with(String json) throws IOException {
    Files.writeString(dataDir.resolve(Takeover.FILE), json);
    return Takeover.of(settings());
  }

  @Test
  void aSlotWithoutAValueIsKeptFromTheCopyAndFromTheFile() throws IOException {
    var slots = Map.of("barman", Map.of("type", "physical"));
    var text =
        """
        {scope: main, name: node1, restapi: {listen: 127.0.0.1}, cluster: {data_dir: /witness, members: {node1: 127.0.0.1}},
         bootstrap: {dcs: {slots: {barman: }}}}
        """;

    assertThat(Loading.loaded(SettingsLoader.parse(text)).settings().bootstrap().dcs())
        .containsEntry("slots", slots);
    assertThat(
            ((Takeover.Begin) with("{\"slots\": {\"barman\": null}}")).settings().bootstrap().dcs())
        .containsEntry("slots", slots);
  }

  @Test
  void newDataGetsQuorumModeWrittenOut() {
    assertThat(((Takeover.Begin) Takeover.of(settings())).settings().bootstrap().dcs())
        .containsEntry("synchronous_mode", "quorum")
        .containsAllEntriesOf(settings().bootstrap().dcs());
  }

  @Test
  void newDataIsStrictWithThreeMembersAndExistingDataIsLeftAlone() throws IOException {
    var at = settings().cluster().members().firstEntry().getValue();
    var members = new TreeMap<>(settings().cluster().members());
    members.put(new NodeId("node2"), at);
    assertThat(first(settings().withMembers(members))).containsEntry(STRICT, false);

    members.put(new NodeId("node3"), at);
    var three = settings().withMembers(members);
    assertThat(first(three)).containsEntry(STRICT, "after_first_standby");

    Files.writeString(dataDir.resolve("PG_VERSION"), "17\n");
    assertThat(first(three)).doesNotContainKey(STRICT);
  }

  private static Map<String, Object> first(AgentSettings file) {
    return ((Takeover.Begin) Takeover.of(file)).settings().bootstrap().dcs();
  }

  @Test
  void onlyExistingDataPoolsDatabasesThatAreNotNamed() throws IOException {
    var socket = "pgbouncer: {socket: /run/.s.PGSQL.6432%s}";

    assertThat(pooled(settings(socket.formatted("")))).isEmpty();
    assertThat(pooled(settings(socket.formatted(", databases: {app: ''}")))).containsExactly("app");
    Files.writeString(dataDir.resolve("PG_VERSION"), "17\n");
    assertThat(pooled(settings(socket.formatted("")))).containsExactly("*");
  }

  private static Set<String> pooled(AgentSettings file) {
    var begun = ((Takeover.Begin) Takeover.of(file)).settings();
    var dynamic = DynamicSettingsReader.read(begun.bootstrap().dcs()).settings();
    return EffectiveRouting.of(begun, dynamic).pgBouncer().databases().keySet();
  }

  @Test
  void existingDataWithoutACopyKeepsTheMeaningOfTheFile() throws IOException {
    Files.writeString(dataDir.resolve("PG_VERSION"), "17\n");

    assertThat(Takeover.of(settings())).isEqualTo(new Takeover.Begin(settings(), List.of()));
  }

  @Test
  void patronisDynamicSettingsReplaceThoseOfTheFile() throws IOException {
    var found = (Takeover.Begin) with(EDITED);

    assertThat(found.settings().bootstrap().dcs())
        .isEqualTo(
            Map.of(
                "ttl",
                30,
                "loop_wait",
                10,
                "retry_timeout",
                10,
                "synchronous_mode",
                "quorum",
                "maximum_lag_on_failover",
                33554432,
                "slots",
                Map.of("cdc", Map.of("type", "physical")),
                "postgresql",
                Map.of(
                    "use_slots",
                    "on",
                    "pg_hba",
                    List.of("host all all all md5"),
                    "parameters",
                    Map.of(
                        "max_connections",
                        "500",
                        "archive_mode",
                        true,
                        "wal_level",
                        "logical",
                        "archive_command",
                        "copy ä 😀 %p",
                        "max_wal_senders",
                        2))));
    assertThat(found.settings())
        .usingRecursiveComparison()
        .ignoringFields("bootstrap.dcs")
        .isEqualTo(settings());
  }

  @Test
  void theOperatorHearsWhatDiffersAndWhatHasNoEffect() throws IOException {
    with(EDITED);
    Files.setLastModifiedTime(
        dataDir.resolve(Takeover.FILE), FileTime.from(Instant.parse("2026-03-01T12:00:00Z")));

    var notes = ((Takeover.Begin) Takeover.of(settings())).notes();

    assertThat(notes.getFirst()).contains(dataDir.toString(), "2026-03-01", "instead of bootstrap");
    assertThat(notes)
        .contains(
            "patroni.dynamic.json: synchronous_mode is 'quorum', but in bootstrap.dcs it is not"
                + " set",
            "patroni.dynamic.json: postgresql.parameters.max_connections is '500', but in"
                + " bootstrap.dcs it is '100'",
            "patroni.dynamic.json: postgresql.parameters.work_mem is not set, but in bootstrap.dcs"
                + " it is '4MB'")
        .anyMatch(it -> it.contains("slots.cdc.type is 'physical'"))
        .anyMatch(it -> it.contains("pause is not carried over"))
        .anyMatch(it -> it.contains("max_wal_senders is '2'") && it.contains("10 is used instead"))
        .noneMatch(it -> it.contains(" ttl is") || it.contains("use_slots"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "[]",
        "{\"ttl\": 30",
        "{\"ttl\": 30} {}",
        "{\"synchronous_mode\": \"sometimes\"}"
      })
  void anUnusableFileIsRefusedWithAdvice(String json) throws IOException {
    assertThat(with(json))
        .asInstanceOf(type(Takeover.Unusable.class))
        .extracting(Takeover.Unusable::reason)
        .asString()
        .contains(dataDir.resolve(Takeover.FILE).toString(), "move the file away", "bootstrap.dcs");
  }

  @Test
  void anUnreadableFileIsReportedAsUnreadable() throws IOException {
    Files.createDirectory(dataDir.resolve(Takeover.FILE));

    assertThat(Takeover.of(settings())).isInstanceOf(Takeover.Unreadable.class);
  }

  @Test
  void parametersThatWillChangeCauseWarnings() throws IOException {
    Files.writeString(
        dataDir.resolve("postgresql.conf"),
        """
        # Do not edit this file manually!
        # It will be overwritten by Patroni!
        include 'postgresql.base.conf'

        archive_command = 'test ! -f ''/a/%f'' && cp %p /a/%f'
        cluster_name = 'other'
        max_connections = '100'
        primary_conninfo = 'host=10.0.0.1'
        recovery_init_sync_method = 'syncfs'
        shared_preload_libraries = 'timescaledb'
        track_commit_timestamp = 'False'
        wal_level = 'logical'
        work_mem = '4MB'
        """);

    assertThat(((Takeover.Begin) Takeover.of(settings())).notes())
        .containsExactly(
            "postgresql.parameters.archive_command was 'test ! -f '/a/%f' && cp %p /a/%f'"
                + " on this member and will change to the PostgreSQL default",
            "postgresql.parameters.shared_preload_libraries was 'timescaledb'"
                + " on this member and will change to the PostgreSQL default",
            "postgresql.parameters.wal_level was 'logical'"
                + " on this member and will change to 'replica'");
  }
}
