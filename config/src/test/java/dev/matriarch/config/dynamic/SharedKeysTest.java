package dev.matriarch.config.dynamic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys that configure the programs beside PostgreSQL for the whole cluster. */
class SharedKeysTest {
  private static final String ALL =
      "{virtual_ip: 192.0.2.9, pgbouncer: {socket: /run/.s.PGSQL.6432, databases: {App:"
          + " pool_size=5}}, backup: {stanza: a, repository: /backup/}}";

  private static Map<String, Object> yaml(String text) {
    return YamlDocument.parse(text, new Findings()).orElseThrow().object();
  }

  private static DynamicSettings read(String text) {
    var reading = DynamicSettingsReader.read(yaml(text));
    assertThat(reading.warnings()).isEmpty();
    return reading.settings();
  }

  private static AgentSettings member(String file, String more) throws IOException {
    var text = Files.readString(Path.of("src/test/resources/good", file)) + more;
    return EffectiveRouting.of(
        ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings(), read(ALL));
  }

  @Test
  void aMembersOwnValueWinsAndAWitnessGetsNone() throws IOException {
    var plain = member("minimal.yml", "");
    var own = member("minimal.yml", "virtual_ip: 192.0.2.8\npgbouncer: {socket: /tmp/.s.PGSQL.1}");

    assertThat(plain.virtualIps()).containsExactly("192.0.2.9");
    assertThat(plain.pgBouncer().sockets()).containsExactly(Path.of("/run/.s.PGSQL.6432"));
    assertThat(own.virtualIps()).containsExactly("192.0.2.8");
    assertThat(own.pgBouncer().sockets()).containsExactly(Path.of("/tmp/.s.PGSQL.1"));
    assertThat(own.pgBouncer().databases()).containsOnlyKeys("App");
    assertThat(
            member("minimal.yml", "pgbouncer: {socket: /.s.PGSQL.1, databases: {b: ''}}")
                .pgBouncer()
                .databases())
        .containsOnlyKeys("b");
    assertThat(member("witness.yml", "").virtualIps()).isEmpty();
  }

  @Test
  void onlyARepositoryImpliesArchiving() {
    assertThat(read("backup: {stanza: a}").parameters()).isEmpty();
    assertThat(
            read("{backup: {stanza: a, repository: 's3://abc'}, postgresql: {parameters:"
                    + " {archive_timeout: 5}}}")
                .parameters())
        .hasSize(3)
        .containsEntry("archive_mode", "on")
        .containsEntry("archive_timeout", "5")
        .extractingByKey("archive_command")
        .asString()
        .startsWith("pgbackrest --stanza=a " + Spool.PUSH.options() + " archive-push %p ||");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "virtual_ip: 192.0.2.9/24",
        "virtual_ip: ../a",
        "virtual_ip: 127.0.0.1",
        "virtual_ip: ['fd00::1', 'fd00:0::1']",
        "pgbouncer: {socket: 6432}",
        "pgbouncer: {pool_percent: 81}",
        "pgbouncer: {databases: app}",
        "pgbouncer: {socket: /.s.PGSQL.99999}",
        "pgbouncer: {socket: \"/a\\nb/.s.PGSQL.1\"}",
        "pgbouncer: {databases: {a: host=b}}",
        "pgbouncer: {databases: {a: password=hidden}}",
        "backup: {repository: /a}",
        "backup: {stanza: a, repository: a}",
        "backup: {stanza: a, repository: /a/../b}",
        "backup: {stanza: a, repository: \"/a\\nb=c\"}",
        "backup: {stanza: a, repository: 's3://id:hidden@abc'}",
        "backup: {stanza: a, repository: 's3://abc', s3_endpoint: 'http://a'}",
        "backup: {stanza: a, s3_key: hidden}"
      })
  void anInvalidValueIsRefusedAndNeverUsed(String text) {
    assertThat(SettingsReview.mistakes(Map.of(), yaml(text)))
        .isNotEmpty()
        .noneMatch(it -> it.contains("hidden"));
    assertThat(MemberReview.of(Map.of(), yaml(text)).newKeys()).isEmpty();
  }

  @Test
  void keysOfS3AreNotTakenFromTheBootstrapSection() {
    assertThat(
            DynamicSettingsReader.withoutLocal(
                yaml("backup: {stanza: a, s3_key: b, repository: 's3://c:d@e'}")))
        .isEqualTo(yaml("backup: {stanza: a}"));
  }

  @Test
  void anOlderAgentPreventsOnlyNewKeys() {
    var adding = MemberReview.of(Map.of(), yaml(ALL));

    assertThat(adding.olderAgent("b", true, 0).orElseThrow())
        .contains("backup.repository, pgbouncer, virtual_ip", "b runs", "Upgrade");
    assertThat(adding.olderAgent("b", false, 0).orElseThrow()).contains("unreachable");
    assertThat(adding.olderAgent("b", true, DynamicSettings.VERSION)).isEmpty();
    assertThat(MemberReview.of(yaml(ALL), yaml("virtual_ip: 192.0.2.7")).olderAgent("b", false, 0))
        .isEmpty();
  }

  @Test
  void patroniPreventsTurningEachSecurityKeyOnButNotOff() {
    for (var key : List.of("restapi_tls", "verify_servers", "pgbouncer_hba")) {
      var on = yaml("{virtual_ip: 192.0.2.7, security: {%s: true}}".formatted(key));
      var adding = MemberReview.of(Map.of(), on);

      assertThat(adding.olderAgent("b", true, 0).orElseThrow())
          .contains("security." + key + " cannot");
      assertThat(adding.olderAgent("b", true, 5)).isEmpty();
      assertThat(MemberReview.of(on, Map.of()).olderAgent("b", false, 0)).isEmpty();
    }
  }

  @Test
  void aStoredConfigurationWithoutDatabasesPoolsAllAndNoneIsItsOwnValue() throws IOException {
    var socket = "pgbouncer: {socket: /.s.PGSQL.1%s}";

    assertThat(pooled(socket.formatted(""))).containsOnlyKeys("*");
    assertThat(pooled(socket.formatted(", databases: {}"))).containsOnlyKeys("*");
    assertThat(pooled(socket.formatted(", databases: none"))).isEmpty();
    assertThat(
            MemberReview.of(
                    yaml(socket.formatted("")),
                    yaml(socket.formatted(", databases: none, pool_percent: 50")))
                .olderAgent("b", true, 5)
                .orElseThrow())
        .startsWith("pgbouncer.databases: none, pgbouncer.pool_percent cannot");
  }

  private static Map<String, String> pooled(String dynamic) throws IOException {
    var text = Files.readString(Path.of("src/test/resources/good/minimal.yml"));
    var own = ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings();
    return EffectiveRouting.of(own, read(dynamic)).pgBouncer().databases();
  }

  @Test
  void removingTheLastPooledDatabaseDoesNotPoolAll() {
    var section = "pgbouncer: {socket: /run/.s.PGSQL.6432%s}";

    assertThat(MemberReview.of(yaml(ALL), yaml(section.formatted(""))).unusablePools(3, true))
        .hasValueSatisfying(it -> assertThat(it).contains("set it to none"));
    for (var next : List.of(section.formatted(", databases: none"), "ttl: 30")) {
      assertThat(MemberReview.of(yaml(ALL), yaml(next)).unusablePools(3, true)).isEmpty();
    }
    var withOwnSockets = MemberReview.of(yaml("pgbouncer: {databases: {a: ''}}"), yaml("ttl: 30"));
    assertThat(withOwnSockets.unusablePools(3, true)).isPresent();
    assertThat(withOwnSockets.unusablePools(3, false)).isEmpty();
  }

  @Test
  void theBudgetIsDividedAmongProcessesAndDatabases() {
    var config =
        "pgbouncer: {pool_percent: 50, databases: {a: max_db_connections=%d, b: '', c: ''}}";
    var settings = read(config.formatted(6));
    var databases = settings.routing().poolerDatabases().orElseThrow();
    var budget = PoolBudget.of(settings, 3).orElseThrow();

    assertThat(budget.applyTo(databases).values())
        .containsExactly("max_db_connections=6", "max_db_connections=5", "max_db_connections=5");
    assertThat(budget.poolSize(new TreeMap<>(Map.of("a", "max_db_connections=15")))).isEqualTo(7);
    assertThat(budget.within(80).applyTo(databases)).containsEntry("b", "max_db_connections=3");
    assertThat(MemberReview.of(Map.of(), yaml(config.formatted(12))).unusablePools(3, true))
        .isEmpty();
    assertThat(
            MemberReview.of(Map.of(), yaml(config.formatted(13)))
                .unusablePools(3, true)
                .orElseThrow())
        .contains("need 51 connections", "allows 50");
    assertThat(PoolBudget.of(read(ALL), 3)).isEmpty();
  }

  @Test
  void anAddressMustBeFreeAndServed() {
    var adding = MemberReview.of(Map.of(), yaml(ALL));

    assertThat(adding.unusableAddresses(List.of("192.0.2.1", "db"), "0.0.0.0")).isEmpty();
    assertThat(adding.unusableAddresses(List.of("192.0.2.9"), "*").toString())
        .contains("belongs to a member");
    assertThat(adding.unusableAddresses(List.of(), "192.0.2.1").toString())
        .contains("does not listen");
  }

  @Test
  void aMemberCannotHaveTheVirtualIp() {
    var routing =
        DynamicSettingsReader.read(Map.of("virtual_ip", "2001:db8::9")).settings().routing();
    assertThat(RoutingKeys.clash(routing, "2001:DB8:0::9")).isPresent();
    assertThat(RoutingKeys.clash(routing, "node4")).isEmpty();
  }
}
