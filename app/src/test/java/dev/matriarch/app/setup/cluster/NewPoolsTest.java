package dev.matriarch.app.setup.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The pools and the connection limit in the first configuration of a cluster. */
class NewPoolsTest {
  private static final List<Member> MEMBERS =
      Member.parseAll(List.of("192.0.2.1", "192.0.2.2", "192.0.2.3"), List.of());

  @BeforeEach
  void findExamples() {
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
  }

  @AfterEach
  void forgetExamples() {
    System.clearProperty("matriarch.home");
  }

  private static DynamicSettings init(String... words) {
    var options = CommandLine.populateCommand(new ClusterOptions(), words);
    return new NewCluster("main", MEMBERS, List.of(), options, new DataOrigin.Empty(1)).settings();
  }

  private static DynamicSettings recovered(Map<String, Object> stored) {
    var options = new ClusterOptions();
    options.inherit(DynamicSettingsReader.read(stored).settings(), false, false);
    var origin =
        new DataOrigin() {
          @Override
          public Map<String, ?> dynamic(List<String> hba) {
            return stored;
          }
        };
    return new NewCluster("main", MEMBERS, List.of(), options, origin).settings();
  }

  @Test
  void aNewClusterPoolsOnlyTheNamedDatabases() {
    assertThat(init().routing().poolerSockets()).isEmpty();
    assertThat(init().routing().poolerDatabases())
        .hasValueSatisfying(it -> assertThat(it).isEmpty());
    assertThat(init("--pgbouncer").routing().poolerDatabases())
        .isEqualTo(init().routing().poolerDatabases());

    var named = init("--pool", "shop", "--pool=none");
    assertThat(named.routing().poolerSockets()).hasSize(1);
    assertThat(named.routing().poolerDatabases().orElseThrow()).containsOnlyKeys("shop", "none");
    assertThat(named.routing().poolPercent()).isEqualTo(50);
    assertThat(named.parameters()).containsEntry("max_connections", "200");
  }

  @Test
  void poolsThatCannotWorkAreRefused() {
    assertThatThrownBy(() -> init("--pool=pgbouncer")).hasMessageContaining("PgBouncer's console");
    assertThatThrownBy(() -> init("--pool=")).hasMessageContaining("Specify a database name");
    assertThatThrownBy(() ->
            init(IntStream.range(0, 17).mapToObj(it -> "--pool=d" + it).toArray(String[]::new)))
        .hasMessageContaining("need 102 connections");
  }

  @Test
  void aRecoveredClusterKeepsItsPoolsAndItsLimit() {
    var socket = "/var/run/postgresql/.s.PGSQL.6432";
    for (var section :
        List.of(
            Map.of("socket", socket),
            Map.of("socket", socket, "databases", Map.of("shop", "pool_size=5")),
            Map.of("databases", "none", "pool_percent", 30))) {
      var stored = Map.<String, Object>of("pgbouncer", section);

      assertThat(recovered(stored).routing())
          .isEqualTo(DynamicSettingsReader.read(stored).settings().routing());
      assertThat(recovered(stored).parameters()).doesNotContainKey("max_connections");
    }
  }
}
