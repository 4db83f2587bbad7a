package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.config.yaml.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Configurations that parse, but do not mean what their author intended. */
class SilentMistakesTest {
  /** The voter state of node alpha, in a cluster with beta and gamma. */
  private static final Path VOTER_FILE =
      Path.of("../persistence/src/test/resources/voter-state.json");

  @TempDir private Path directory = Path.of("");

  private String file(String more) {
    return """
    scope: demo
    name: alpha
    restapi: {listen: 10.0.0.1:8008}
    postgresql:
      listen: 10.0.0.1
      data_dir: %s/data
      authentication: {replication: {username: replicator, password: hidden-word}}
    """
            .formatted(directory)
        + more;
  }

  private void hasRunBefore(boolean alone) throws IOException {
    var agentDir = Files.createDirectories(directory.resolve("data.matriarch"));
    var text = Files.readString(VOTER_FILE);
    Files.writeString(
        agentDir.resolve("voter.json"),
        alone ? text.replaceAll(",\\s*\"(beta|gamma)\" : \"\"", "") : text);
  }

  @Test
  void anExistingMemberKeepsLargeTagsUnlessTheyCannotBeSent() throws IOException {
    hasRunBefore(true);
    var tags = file("tags: {a: %s}");

    var large = SettingsLoader.parse(tags.replace("%s", "x".repeat(Limits.TAGS_BYTES)));
    assertThat(Loading.loaded(large).warnings()).anyMatch(it -> it.contains("limit is 16384"));
    assertThat(Loading.problems(tags.replace("%s", "x".repeat(Limits.TAGS_BYTES_SENDABLE))))
        .extracting(Problem::path)
        .contains("tags");
  }

  @Test
  void anExistingSingleMemberClusterKeepsRunningWithoutAMemberList() throws IOException {
    assertThat(Loading.problems(file(""))).extracting(Problem::path).contains("cluster.members");

    hasRunBefore(true);

    assertThat(Loading.loaded(SettingsLoader.parse(file(""))).warnings())
        .singleElement()
        .asString()
        .contains("keeps running as a single-member cluster", "'members: {alpha: 10.0.0.1:7400}'");
  }

  @Test
  void aPostgresThatListensOnIpv4AndIsPublishedOnIpv6IsWarnedOf() {
    var text =
        file("cluster: {members: {alpha: '[fd00::1]:7400'}}\n")
            .replace(
                "listen: 10.0.0.1\n", "listen: 0.0.0.0\n  connect_address: '[fd00::1]:5432'\n");

    assertThat(Loading.loaded(SettingsLoader.parse(text)).warnings())
        .anyMatch(it -> it.contains("PostgreSQL listens on IPv4 only"));
    assertThat(Loading.loaded(SettingsLoader.parse(text.replace("0.0.0.0", "'*'"))).warnings())
        .noneMatch(it -> it.contains("IPv4"));
  }

  @Test
  void theErrorForAMissingMemberListNamesTheKnownMembers() throws IOException {
    hasRunBefore(false);

    assertThat(Loading.problems(file("")))
        .singleElement()
        .extracting(Problem::format)
        .asString()
        .contains("cluster.members is missing", "alpha, beta, gamma");
  }

  @Test
  void errorsForANewMemberAreOnlyWarningsForAnExistingMember() throws IOException {
    var doubtful =
        file("cluster: {members: {alpha: 10.0.0.1, beta: '2001:db8::11:7400'}}\n")
            .replace("hidden-word", "010");
    assertThat(Loading.problems(doubtful))
        .extracting(Problem::path)
        .containsExactlyInAnyOrder(
            "cluster.members.beta", "postgresql.authentication.replication.password");

    hasRunBefore(false);

    var loaded = Loading.loaded(SettingsLoader.parse(doubtful));
    assertThat(loaded.warnings())
        .satisfiesExactly(
            it -> assertThat(it).contains("Put the intended value in quotes"),
            it -> assertThat(it).contains("in brackets"));
    assertThat(loaded.settings().postgresql().orElseThrow().replication().password())
        .contains("010");
  }

  @Test
  void aPasswordThatIsTheSameToEveryReaderNeedsNoQuotes() {
    for (var password : List.of("1234", "12e4", "1.5", "0x", "089", "word")) {
      var file = file("cluster: {members: {alpha: 10.0.0.1}}\n").replace("hidden-word", password);
      var postgres = Loading.loaded(SettingsLoader.parse(file)).settings().postgresql();
      assertThat(postgres.orElseThrow().replication().password()).contains(password);
    }
  }

  @Test
  void howAClusterIsMadeSaysNothingWhereDataExist() throws IOException {
    var restored = file("cluster: {members: {alpha: 10.0.0.1}}\nbootstrap: {method: restore}\n");
    assertThat(Loading.problems(restored))
        .singleElement()
        .extracting(Problem::path)
        .isEqualTo("bootstrap.method");

    Files.writeString(Files.createDirectory(directory.resolve("data")).resolve("PG_VERSION"), "15");

    Loading.loaded(SettingsLoader.parse(restored));
  }

  @Test
  void parametersOfAllMembersAreTakenInTheFormsThatPostgresTakes() {
    var loaded =
        Loading.loaded(
            SettingsLoader.parse(
                file(
                    """
                    cluster: {members: {alpha: 10.0.0.1}}
                    bootstrap:
                      dcs:
                        postgresql:
                          parameters: {wal_level: LOGICAL, max_connections: 200.0, max_wal_senders: '20.0'}
                    """)));
    var settings = loaded.settings();
    var dynamic = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();

    assertThat(loaded.warnings()).isEmpty();
    assertThat(EffectiveParameters.of(dynamic, settings.postgresql().orElseThrow(), "demo"))
        .containsEntry("wal_level", "logical")
        .containsEntry("max_connections", "200.0")
        .containsEntry("max_wal_senders", "20.0");
  }

  @Test
  void aValueThatIsNoAddressOrPathIsAProblemAndNoCrash() {
    var file =
        """
        {scope: a, name: b, restapi: {listen: 10.0.0.1}, etcd3: {hosts: '[:]'},
         postgresql: {listen: 10.0.0.1, data_dir: /c,
                      authentication: {replication: {username: d, sslkey: "\\0"}}}}
        """;
    assertThat(Loading.problems(file))
        .extracting(Problem::path)
        .containsExactly("etcd3.hosts", "postgresql.authentication.replication.sslkey");
  }

  @Test
  void aMisspelledKeyOfTheCommandsIsNamed() {
    var file = "{ctl: {cacrt: /a, insecure: true}}";
    assertThat(SettingsLoader.parse(file).warnings())
        .filteredOn(it -> it.startsWith("ctl."))
        .containsExactly("ctl.cacrt is not a known key and has no effect. Did you mean 'cacert'?");
  }
}
