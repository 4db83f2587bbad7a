package dev.matriarch.config.dynamic;

import static dev.matriarch.protocol.settings.SettingsRole.PRIMARY;
import static dev.matriarch.protocol.settings.SettingsRole.REPLICA;
import static dev.matriarch.protocol.settings.SettingsRole.STANDBY_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.Loading;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RoleSettingsTest {
  private static Map<String, Object> config(String keys) {
    return YamlDocument.parse("postgresql: {%s}".formatted(keys), new Findings())
        .orElseThrow()
        .object();
  }

  private static DynamicSettings dynamic(String keys) {
    return DynamicSettingsReader.read(config(keys)).settings();
  }

  private static SettingsResult.Loaded file(String keys) {
    return Loading.loaded(
        SettingsLoader.parse(
            """
            {scope: main, name: a, restapi: {listen: 127.0.0.1}, cluster: {members: {a: 127.0.0.1}},
             postgresql: {listen: 127.0.0.1, data_dir: /srv/data, authentication: {replication: {username: r}}, %s}}
            """
                .formatted(keys)));
  }

  private static PostgresSettings local(String keys) {
    return file(keys).settings().postgresql().orElseThrow();
  }

  private static Map<String, String> parameters(SettingsRole role, String shared, String own) {
    var settings = RoleSettings.of(role, dynamic(shared), local(own));
    return EffectiveParameters.of(settings.dynamic(), settings.local(), "main");
  }

  @Test
  void theParametersOfARoleOverrideTheGeneralOnesOfBothSources() {
    var shared = "parameters: {a.a: 1, a.b: 1}, parameters_primary: {a.b: 3, a.c: 3}";
    var own = "parameters: {a.c: 2}";

    assertThat(parameters(PRIMARY, shared, own))
        .containsAllEntriesOf(Map.of("a.a", "1", "a.b", "3", "a.c", "3"));
    assertThat(parameters(REPLICA, shared, own))
        .containsAllEntriesOf(Map.of("a.a", "1", "a.b", "1", "a.c", "2"));
  }

  @Test
  void aKeyOfTheFileReplacesTheDynamicOneAsAWhole() {
    assertThat(
            parameters(
                REPLICA, "parameters_replica: {a.a: 1, a.b: 1}", "parameters_replica: {a.b: 2}"))
        .containsEntry("a.b", "2")
        .doesNotContainKey("a.a");
  }

  @Test
  void theLinesOfARoleReplaceTheGeneralOnesAndAStandbyLeaderIsNoReplica() {
    var shared =
        dynamic("pg_hba_primary: [p], pg_hba_replica: [r], pg_ident: [i], pg_hosts_primary: [h]");
    var own = local("pg_hba: [general], pg_hba_replica: [own], pg_ident_replica: []");

    assertThat(RoleSettings.of(PRIMARY, shared, own).hba()).containsExactly("p");
    assertThat(RoleSettings.of(REPLICA, shared, own).hba()).containsExactly("own");
    assertThat(RoleSettings.of(STANDBY_LEADER, shared, own).hba()).containsExactly("general");
    var primary = RoleSettings.of(PRIMARY, shared, own).local().serverKeys();
    assertThat(primary.linesOf("pg_ident")).containsExactly("i");
    assertThat(primary.linesOf("pg_hosts")).containsExactly("h");
    assertThat(RoleSettings.of(REPLICA, shared, own).local().serverKeys().linesOf("pg_ident"))
        .isEmpty();
  }

  @Test
  void aStandbyIsReadyToArchiveAsThePrimaryUnlessItArchivesItself() {
    var shared =
        "parameters: {archive_command: skip}, parameters_primary: {archive_mode: always,"
            + " archive_command: push}, parameters_standby_leader: {archive_mode: always}";

    assertThat(parameters(REPLICA, shared, "parameters: {archive_mode: off}"))
        .containsAllEntriesOf(Map.of("archive_mode", "on", "archive_command", "push"));
    assertThat(parameters(STANDBY_LEADER, shared, ""))
        .containsAllEntriesOf(Map.of("archive_mode", "always", "archive_command", "skip"));
  }

  @Test
  void parametersThatCannotDependOnTheRoleAreIgnoredInAFileAndRefusedInAChange() {
    var keys = "parameters_replica: {max_connections: 30, restore_command: a, port: 1}";

    assertThat(parameters(REPLICA, "", keys)).isEqualTo(parameters(REPLICA, "", ""));
    assertThat(file(keys).warnings())
        .filteredOn(it -> it.startsWith("postgresql.parameters_replica."))
        .hasSize(3);
    assertThat(SettingsReview.mistakes(Map.of(), config(keys)))
        .hasSize(3)
        .anyMatch(
            it -> it.contains("max_connections is not accepted: it cannot depend on the role"));
  }

  @Test
  void withoutKeysByRoleNothingVaries() {
    assertThat(RoleSettings.vary(dynamic("pg_ident: [a]"), local("pg_hosts: [a]"))).isFalse();
    assertThat(RoleSettings.vary(dynamic(""), local("pg_hosts_replica: [a]"))).isTrue();
  }

  @Test
  void aKeyByRoleCannotBeAddedWhileAMemberMayIgnoreItButCanBeRemoved() {
    var keys = config("pg_hba_primary: [local all all peer]");

    assertThat(MemberReview.of(Map.of(), keys).olderAgent("b", true, 5).orElseThrow())
        .startsWith("postgresql.pg_hba_primary cannot be set");
    assertThat(MemberReview.of(keys, Map.of()).olderAgent("b", true, 0)).isEmpty();
    Map<String, Object> named =
        Map.of("standby_cluster", Map.of("host", "source", "application_name", "copy"));
    assertThat(MemberReview.of(Map.of(), named).olderAgent("b", true, 5)).isPresent();
  }

  @Test
  void pgRewindGetsOnlyTheOptionsThatTheAgentDoesNotNeed() {
    var keys = "rewind: [debug, {sync-method: fsync}, dry-run]";

    assertThat(local(keys).rewindOptions()).containsExactly("--debug", "--sync-method=fsync");
    assertThat(file(keys).warnings())
        .anyMatch(it -> it.startsWith("postgresql.rewind.dry-run is ignored"));
  }
}
