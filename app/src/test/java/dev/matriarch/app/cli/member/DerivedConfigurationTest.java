package dev.matriarch.app.cli.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DerivedConfigurationTest {
  private static final String FILE =
      """
      scope: main
      name: node1
      site: east
      tags: {nofailover: true}
      restapi:
        listen: 0.0.0.0:8009
        connect_address: 10.0.0.1:8009
      cluster:
        members: {node1: '10.0.0.1:7400', gone: '10.0.0.2:7400'}
      postgresql:
        listen: 127.0.0.1,10.0.0.1:5433
        connect_address: 10.0.0.1:5433
        data_dir: /srv/data
        parameters: {ssl: on, unix_socket_permissions: 0770}
        authentication:
          superuser: {username: postgres, password: '0123'}
          replication: {username: replicator, password: "a: '#b"}
      """;

  private final AgentSettings own = settings(FILE);

  private static AgentSettings settings(String text) {
    return ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings();
  }

  private AgentSettings derived(String text, Member member) {
    var members =
        new TreeMap<>(
            Map.of(
                "node1",
                own.cluster().connectAddress(),
                member.name(),
                new Endpoint(member.host(), 7400)));
    var file =
        new DerivedConfiguration(
            YamlDocument.parse(text, new Findings()).orElseThrow(),
            settings(text),
            member,
            members);
    file.setPlacement(
        Optional.of("west"), JsonNodeFactory.instance.objectNode().put("nosync", true));
    file.requireValid();
    return settings(file.text());
  }

  @Test
  void anAdoptedServerPassesOnNeitherItsPinNorThePackagesDataDirectory() {
    var adopted =
        FILE.replace("/srv/data", "/var/lib/postgresql/15/main")
            + "bootstrap: {system_identifier: 7726252547527562116}";
    var replica = derived(adopted, Member.parse("10.0.0.4", 4, false));

    assertThat(replica.bootstrap().systemIdentifier()).isEmpty();
    assertThat(replica.postgresql().orElseThrow().dataDir()).hasFileName("matriarch");
  }

  @Test
  void aReplicaGetsItsOwnIdentityAndTheSameSettings() {
    var replica = derived(FILE, Member.parse("no=fd00::4", 0, false));
    assertThat(replica.cluster().members()).containsOnlyKeys(own.name(), new NodeId("no"));
    assertThat(replica.restApi().connectAddress()).hasToString("[fd00::4]:8009");
    assertThat(replica.tags().site()).contains("west");
    assertThat(replica.tags().values()).containsOnlyKeys("nosync");
    var postgres = replica.postgresql().orElseThrow();
    assertThat(postgres.listenAddresses()).isEqualTo("127.0.0.1,fd00::4");
    assertThat(postgres)
        .usingRecursiveComparison()
        .ignoringFields("listenAddresses", "connectAddress")
        .isEqualTo(own.postgresql().orElseThrow());
  }

  @Test
  void aMemberOfAClusterWithEtcdGetsNoMemberListWhichWouldTurnEtcdOff() {
    var file = FILE.replaceFirst("cluster:\n.*\n", "etcd3: {hosts: '10.0.1.1:2379'}\n");

    var replica = derived(file, Member.parse("10.0.0.4", 4, false));

    assertThat(replica.store()).isPresent().isEqualTo(settings(file).store());
    assertThat(replica.cluster().connectAddress()).hasToString("10.0.0.4:7400");
  }

  @Test
  void aWitnessGetsNoDatabasePassword() {
    var witness = derived(FILE, Member.parse("w=10.0.0.5", 0, true));
    assertThat(witness.postgresql()).isEmpty();
    assertThat(witness.cluster().dataDir()).isEqualTo(own.cluster().dataDir());
  }
}
