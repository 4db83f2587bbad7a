package dev.matriarch.config.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.Loading;
import dev.matriarch.config.SettingsLoader;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReloadedSettingsTest {
  private static final String FILE =
      """
      scope: main
      name: node1
      cluster: {members: {node1: 10.0.0.1, node2: 10.0.0.2}}
      restapi: {listen: 10.0.0.1, authentication: {username: admin, password: one}}
      tags: {nosync: true}
      log: {level: INFO, dir: /var/log/matriarch}
      postgresql:
        listen: 10.0.0.1
        data_dir: /srv/pg/node1
        parameters: {work_mem: 4MB}
        authentication:
          superuser: {username: postgres, password: two}
          replication: {username: replicator, password: three}
          rewind: {username: rewinder, password: four}
      """;

  private static AgentSettings settings(String file) {
    return Loading.loaded(SettingsLoader.parse(file)).settings();
  }

  private static ReloadedSettings changed(String from, String to) {
    assertThat(FILE).contains(from);
    return ReloadedSettings.of(settings(FILE), settings(FILE.replace(from, to)));
  }

  @Test
  void theSameFileChangesNothing() {
    assertThat(ReloadedSettings.of(settings(FILE), settings(FILE)))
        .isEqualTo(new ReloadedSettings(settings(FILE), List.of()));
  }

  @Test
  void localSettingsTakeEffectAtOnce() {
    var file =
        FILE.replace("password: one", "password: 1")
            .replace("nosync: true", "nofailover: true")
            .replace("level: INFO", "level: DEBUG, loggers: {x: ERROR}")
            .replace("work_mem: 4MB}", "work_mem: 5MB}\n  pg_hba: [local all all peer]")
            .replace("password: two", "password: other2")
            .replace("password: three", "password: other3")
            .replace("password: four", "password: other4");
    var reloaded = ReloadedSettings.of(settings(FILE), settings(file));
    assertThat(reloaded.needRestart()).isEmpty();
    assertThat(reloaded.inForce()).isEqualTo(settings(file)).isNotEqualTo(settings(FILE));
  }

  @Test
  void settingsThatNeedARestartKeepTheirValuesAndAreNamed() {
    var file =
        FILE.replace("scope: main", "scope: other")
            .replace("node2: 10.0.0.2", "node2: 10.0.0.3")
            .replace("restapi: {listen: 10.0.0.1", "restapi: {listen: '10.0.0.1:8009'")
            .replace("  listen: 10.0.0.1\n", "  listen: 10.0.0.1:5433\n")
            .replace("/srv/pg/node1", "/srv/pg/node2")
            .replace("/var/log/matriarch", "/var/log/other");
    var reloaded = ReloadedSettings.of(settings(FILE), settings(file));
    assertThat(reloaded.needRestart())
        .containsExactly(
            "scope",
            "cluster.members",
            "cluster.data_dir",
            "restapi.listen",
            "restapi.connect_address",
            "postgresql.listen",
            "postgresql.connect_address",
            "postgresql.data_dir",
            "postgresql.pgpass",
            "log.dir");
    assertThat(reloaded.inForce()).isEqualTo(settings(FILE));
  }

  @Test
  void aPasswordIsThatOfItsRole() {
    var reloaded = changed("replicator, password: three", "streamer, password: other");
    assertThat(reloaded.needRestart())
        .containsExactly("postgresql.authentication.replication.username");
    assertThat(reloaded.inForce().postgresql().orElseThrow().replication().password())
        .contains("three");
  }

  @Test
  void aSectionThatWentIsNamedAloneAndStays() {
    var witness = FILE.substring(0, FILE.indexOf("postgresql:"));
    var file = witness.replace("10.0.0.2}", "10.0.0.2}, data_dir: /srv/pg/node1.matriarch");
    var reloaded = ReloadedSettings.of(settings(FILE), settings(file));
    assertThat(reloaded.needRestart()).containsExactly("postgresql");
    assertThat(reloaded.inForce()).isEqualTo(settings(FILE));
  }
}
