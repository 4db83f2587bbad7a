package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.section.EtcdSection;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.settings.EtcdSettings.Certificate;
import dev.matriarch.config.settings.EtcdSettings.Domain;
import dev.matriarch.config.settings.EtcdSettings.Login;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Configurations with an {@code etcd3} section, as written for Patroni. */
class EtcdTest {
  private static final String FILE =
      """
      scope: main
      name: node1
      restapi: {listen: 10.0.0.1:8008}
      postgresql:
        listen: 10.0.0.1
        data_dir: /srv/pg
        authentication: {replication: {username: replicator, password: hidden-word}}
      """;

  private record Reading(Optional<AgentSettings> settings, Findings findings) {
    EtcdSettings etcd() {
      assertThat(findings.problems()).isEmpty();
      return settings.orElseThrow().store().orElseThrow();
    }
  }

  private static Reading read(String more) {
    var findings = new Findings();
    var document = YamlDocument.parse(FILE + more, findings).orElseThrow();
    var settings = SettingsLoader.settings(new Section("", document, findings), findings);
    return new Reading(settings, findings);
  }

  private static List<URI> members(String... addresses) {
    return List.of(addresses).stream().map(URI::create).toList();
  }

  @Test
  void theSmallestSectionMeansThis() {
    var reading = read("etcd3: {host: 10.0.0.9}");
    assertThat(reading.etcd())
        .isEqualTo(
            new EtcdSettings(
                "/service/main/",
                members("http://10.0.0.9:2379"),
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                EtcdSettings.Verification.FULL));
    assertThat(reading.settings().orElseThrow().cluster().members())
        .containsOnlyKeys(new NodeId("node1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "hosts: ['a:2379', 'http://b:2380/', '[::1]']",
        "hosts: 'a, b:2380,[::1]:2379'",
        "hosts: \"'a:2379','b:2380','[::1]:2379'\"",
        "hosts: 'a,b:2380,[::1]', port: 2379, protocol: http"
      })
  void membersAreWrittenInManyForms(String hosts) {
    assertThat(read("etcd3: {%s}".formatted(hosts)).etcd().members())
        .isEqualTo(members("http://a:2379", "http://b:2380", "http://[::1]:2379"));
  }

  @Test
  void anAddressMayNameTheUserAndAProxyIsAskedAlone() {
    var etcd = read("etcd3: {proxy: 'https://agent:secret@balancer:443'}").etcd();
    assertThat(etcd.members()).isEqualTo(members("https://balancer:443"));
    assertThat(etcd.login()).contains(new Login("agent", "secret"));
    assertThat(etcd.throughProxies()).isTrue();
    assertThat(etcd.toString()).doesNotContain("secret");
  }

  @Test
  void allElseOfTheSectionIsRead(@TempDir Path folder) throws IOException {
    for (var name : List.of("ca", "crt", "key")) {
      Files.writeString(folder.resolve(name), "");
    }
    var etcd =
        read("""
        namespace: /db//
        etcd3:
          srv: example.com
          srv_suffix: db
          protocol: https
          username: agent
          password: secret
          cacert: %1$s/ca
          cert: %1$s/crt
          key: %1$s/key
        """
                .formatted(folder))
            .etcd();
    assertThat(etcd.prefix()).isEqualTo("/db/main/");
    assertThat(etcd.domain()).contains(new Domain("example.com", Optional.of("db")));
    assertThat(etcd.login()).contains(new Login("agent", "secret"));
    assertThat(etcd.caFile()).contains(folder.resolve("ca"));
    assertThat(etcd.certificate())
        .contains(new Certificate(folder.resolve("crt"), folder.resolve("key")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "etcd3: {}                                    | etcd3.hosts",
        "etcd3: {hosts: ''}                           | etcd3.hosts",
        "etcd3: {hosts: 'a b'}                        | etcd3.hosts",
        "etcd3: {hosts: 'a:99999'}                    | etcd3.hosts",
        "etcd3: {host: 'etcd_1'}                      | etcd3.host",
        "etcd3: {url: 'ftp://a'}                      | etcd3.url",
        "etcd3: {host: a, protocol: tcp}              | etcd3.protocol",
        "etcd3: {host: a, username: b}                | etcd3.password",
        "etcd3: {host: a, cacert: /no/such/file}      | etcd3.cacert",
        "{etcd3: {host: a}, citus: {group: 0}}        | citus",
        "{etcd3: {host: a}, etcd: {host: a}}          | etcd"
      })
  void anInvalidKeyIsRefusedByName(String more, String path) {
    var yaml =
        more.startsWith("{") ? more.substring(1, more.length() - 1).replace("}, ", "}\n") : more;
    assertThat(read(yaml).findings().problems()).extracting(Problem::path).containsExactly(path);
  }

  @Test
  void allMembersMeanTheSameTimes() {
    var config =
        read("etcd3: {host: a}\nbootstrap: {dcs: {loop_wait: 5s, maximum_lag_on_failover: 1MB}}")
            .settings()
            .orElseThrow()
            .bootstrap()
            .dcs();
    assertThat(config)
        .isEqualTo(
            Map.of(
                "ttl",
                30L,
                "loop_wait",
                5L,
                "retry_timeout",
                10L,
                "maximum_lag_on_failover",
                1_048_576L));
    assertThat(DynamicSettingsReader.read(config).settings().ttl())
        .isEqualTo(Duration.ofSeconds(30));
  }

  @Test
  void keysThatPatroniMembersNeedCauseNoWarningWithEtcd() {
    var dcs = "\nbootstrap: {dcs: {ttl: 20, retry_timeout: 5, failsafe_mode: true}}";
    assertThat(read("etcd3: {host: a}" + dcs).findings().warnings()).isEmpty();
    assertThat(read("cluster: {members: {node1: 10.0.0.1}}" + dcs).findings().warnings())
        .contains(
            "these keys are not needed and have no effect: bootstrap.dcs.failsafe_mode,"
                + " bootstrap.dcs.retry_timeout");
  }

  @Test
  void etcdRulesOnlyWhereNoMembersAreNamed() {
    assertThat(rules("etcd3: {host: a}")).isTrue();
    assertThat(rules("etcd3: {host: a}\ncluster: {members: {}}")).isTrue();
    assertThat(rules("etcd3: {host: a}\ncluster: {members: {node1: 10.0.0.1}}")).isFalse();
    assertThat(rules("etcd: {host: a}")).isFalse();
    assertThat(rules("")).isFalse();
  }

  private static boolean rules(String more) {
    var findings = new Findings();
    var document = YamlDocument.parse(FILE + more, findings).orElseThrow();
    return EtcdSection.isInUse(new Section("", document, findings));
  }
}
