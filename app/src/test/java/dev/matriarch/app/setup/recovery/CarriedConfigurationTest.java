package dev.matriarch.app.setup.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.backup.repository.StoredConfiguration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

class CarriedConfigurationTest {
  private static final String CONFIG =
      """
      pause: true
      maintenance: [node1]
      synchronous_mode: quorum
      synchronous_mode_strict: true
      synchronous_node_count: 2
      virtual_ip: 203.0.113.7
      security: {restapi_tls: true}
      backup: {stanza: main, repository: /old, encrypt: true, retention: 9}
      slots: {cdc: {type: logical, database: shop, plugin: pgoutput, created: true}}
      postgresql:
        pre_promote: /missing/fence
        callbacks: {on_start: /bin/true}
        parameters: {work_mem: 16MB, wal_level: logical, shared_buffers: 7TB, huge_pages: 'on', archive_command: 'cp %p /old'}
        pg_hba:
        - local all all peer
        - hostssl shop app 10.9.0.0/16 scram-sha-256
        - hostssl all all 10.0.0.1/32 scram-sha-256
        - hostssl replication replicator 10.0.0.1/32 scram-sha-256
        - hostssl replication replicator 10.8.0.1/32 scram-sha-256
        - host all @admins all scram-sha-256
      """;

  private final StoredConfiguration stored =
      new StoredConfiguration(
          "main",
          0,
          new Yaml().load(CONFIG),
          Map.of("ssl_key_file", "/old.key", "jit", "off"),
          List.of(),
          List.of("10.0.0.1"),
          "postgres",
          "replicator",
          "rewinder",
          5432,
          false);

  @Test
  void settingsThatCouldBlockASmallerClusterElsewhereAreOmittedAndNamed() {
    var carried = carry(false, "10.1.0.1");

    assertThat(carried.config())
        .containsOnlyKeys(
            "synchronous_mode",
            "synchronous_mode_strict",
            "security",
            "backup",
            "slots",
            "postgresql")
        .containsEntry("synchronous_mode_strict", false)
        .containsEntry("backup", Map.of("stanza", "main", "retention", 9));
    assertThat(carried.config().toString())
        .contains("work_mem=16MB", "jit=off", "on_start")
        .doesNotContain("created", "/old", "shared_buffers", "huge_pages", "pre_promote");
    assertThat(carried.notes().toString())
        .contains(
            "shared_buffers (7TB)", "pre_promote", "203.0.113.7", "synchronous_mode_strict", "cdc");
    assertThat(carried.usedTls()).isTrue();
  }

  @Test
  void aCopyTakesNothingThatActsOnTheOriginal() {
    var carried = carry(true, "10.1.0.1", "10.1.0.2", "10.1.0.3");

    assertThat(carried.config())
        .doesNotContainKeys("backup", "slots", "virtual_ip")
        .containsKeys("synchronous_mode_strict", "synchronous_node_count");
    assertThat(carried.settings().scripts()).isEmpty();
  }

  @Test
  void theNewMembersReplaceTheOldInPgHbaAndNoOtherClientIsAdmitted() {
    var defaults =
        List.of(
            "hostssl all all samenet scram-sha-256",
            "hostssl replication replicator 10.1.0.1/32 scram-sha-256");

    assertThat(new CarriedHba(stored, List.of(), false).lines(defaults))
        .containsExactly(
            "hostssl replication replicator 10.1.0.1/32 scram-sha-256",
            "local all all peer",
            "hostssl shop app 10.9.0.0/16 scram-sha-256",
            "hostssl all all 10.1.0.1/32 scram-sha-256",
            "hostssl replication replicator 10.8.0.1/32 scram-sha-256");
  }

  private CarriedConfiguration carry(boolean isCopy, String... hosts) {
    return new CarriedConfiguration(
        stored, Member.parseAll(List.of(hosts), List.of()), isCopy, false);
  }
}
