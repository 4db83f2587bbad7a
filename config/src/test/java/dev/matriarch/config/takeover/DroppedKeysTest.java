package dev.matriarch.config.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.Loading;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.YamlDocument;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DroppedKeysTest {
  private static List<String> ofDynamic(String yaml) {
    return DroppedKeys.of(YamlDocument.parse(yaml, new Findings()).orElseThrow().object());
  }

  private static List<String> ofFile(String top, String postgresql) {
    var loaded =
        Loading.loaded(
            SettingsLoader.parse(
                """
                {scope: main, name: a, restapi: {listen: 127.0.0.1, handshake_timeout: 2, request_timeout: 5}, %s,
                 postgresql: {listen: 127.0.0.1, data_dir: /srv/data, authentication: {replication: {username: r}}, %s}}
                """
                    .formatted(top, postgresql)));
    return DroppedKeys.of(loaded.warnings(), loaded.settings().unused());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          key_of_the_next_release: 1                    | key_of_the_next_release
          postgresql: {pg_hba_witness: [a]}             | postgresql.pg_hba_witness
          postgresql: {fence_first: true}               | postgresql.fence_first
          postgresql: {pg_hba_primary: one line}        | postgresql.pg_hba_primary
          postgresql: {parameters_primary: [a]}         | postgresql.parameters_primary
          postgresql: {create_replica_methods: [a]}     | postgresql.create_replica_methods
          postgresql: {callbacks: {on_fence: a}}        | postgresql.callbacks.on_fence
          standby_cluster: {host: a, sslmode: require}  | standby_cluster.sslmode
          primary_stop_timeout: 30                      | primary_stop_timeout
          failsafe_mode: t                              | failsafe_mode
          """)
  void aDynamicKeyThatIsNotAppliedIsNamed(String yaml, String key) {
    assertThat(ofDynamic(yaml)).singleElement().asString().startsWith(key + " ");
  }

  @Test
  void dynamicKeysThatAreAppliedOrHarmlessPass() {
    assertThat(
            ofDynamic(
                """
                {ttl: 30, retry_timeout: 10, failsafe_mode: on, check_timeline: true, max_timelines_history: 5,
                 primary_stop_timeout: 0,
                 postgresql: {data_dir: /a, remove_data_directory_on_rewind_failure: true, pg_ident: [a], pg_hosts: [a],
                   pg_hba_primary: [a], parameters_replica: {work_mem: 1MB, max_connections: 50},
                   parameters: {listen_addresses: '*'}, recovery_conf: {standby_mode: on}}}
                """))
        .isEmpty();
  }

  @Test
  void theKeysOfAFileAreJudgedAlike() {
    assertThat(
            ofFile(
                "etcd3: {host: a, hostname_checks_common_name: false}, zone: 1", "krbsrvname: a"))
        .map(it -> it.split(" ", -1)[0])
        .containsExactly("etcd3.hostname_checks_common_name", "postgresql.krbsrvname", "zone");
    assertThat(
            ofFile(
                "etcd3: {host: a, hostname_checks_common_name: true}, log: {format: a, color: b},"
                    + " bootstrap: {users: {a: b}, dcs: {old: 1}}",
                "use_slots: true, barman: {command: a}, basebackup: [gzip]"))
        .isEmpty();
  }
}
