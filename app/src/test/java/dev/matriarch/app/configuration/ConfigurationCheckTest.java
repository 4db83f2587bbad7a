package dev.matriarch.app.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.Matriarch;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.takeover.Takeover;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigurationCheckTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path folder = Path.of("");

  private int validate(Path file) {
    return Matriarch.commandLine()
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute("--validate-config", file.toString());
  }

  @Test
  void theShippedExampleIsValidWithItsCertificatesAndWarnsOfItsPasswords()
      throws IOException, InterruptedException {
    Authority.root(folder, "ca").member("member");
    var example = Files.readString(Path.of("../deploy/src/main/dist/conf/matriarch.yml"));
    var file =
        Files.writeString(folder.resolve("a.yml"), example.replace("/etc/matriarch", "" + folder));

    assertThat(validate(file)).isZero();
    assertThat(err.toString().lines())
        .filteredOn(it -> it.contains(".password is a publicly known"))
        .hasSize(4);
    assertThat(err.toString()).doesNotContain("is not protected");
    assertThat(out.toString()).isEqualToIgnoringNewLines("the configuration is valid");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--validate-config -i FILE",
        "--validate-config --ignore-listen-port -p FILE",
        "FILE --validate-config"
      })
  void theFileArgumentMayBeInAnyPosition(String words) throws IOException {
    var file = Files.writeString(folder.resolve("bad.yml"), "scope: main\n");
    var line = Matriarch.commandLine().setOut(new PrintWriter(out)).setErr(new PrintWriter(err));

    assertThat(line.execute(words.replace("FILE", file.toString()).split(" ", -1))).isEqualTo(1);
    assertThat(err.toString()).contains("name is missing").doesNotContain("scope is missing");
  }

  @Test
  void everyProblemHasItsLineOnStandardError() throws IOException {
    var file = Files.writeString(folder.resolve("bad.yml"), "scope: main\n");

    assertThat(validate(file)).isEqualTo(1);
    assertThat(out.toString()).isEmpty();
    assertThat(err.toString().lines())
        .anyMatch(line -> line.contains("name is missing"))
        .anyMatch(line -> line.contains("postgresql is missing"));
  }

  @Test
  void aTypoInPgHbaIsAWarning() throws IOException {
    var text =
        """
        {scope: main, name: db1, restapi: {listen: 127.0.0.1}, cluster: {members: {db1: 127.0.0.1}, data_dir: %s},
         bootstrap: {pg_hba: [local all all peer, hots all all all md5]}}\
        """
            .formatted(folder);
    assertThat(validate(Files.writeString(folder.resolve("hba.yml"), text))).isZero();
    assertThat(err.toString())
        .contains("bootstrap.pg_hba, line 2: invalid")
        .doesNotContain("line 1");
  }

  @Test
  void certificatesAreLookedAt() throws IOException, InterruptedException {
    var one = Authority.root(folder, "root").member("db1");
    var other = Authority.root(folder, "other");
    var text =
        """
        {scope: main, name: db1, restapi: {listen: 127.0.0.1}, cluster: {members: {db1: 127.0.0.1}, data_dir: %s,
          tls: {certfile: %s, keyfile: %s, cafile: %s}}}\
        """
            .formatted(folder, one.certFile(), one.keyFile(), "%s");
    var file = folder.resolve("tls.yml");

    assertThat(validate(Files.writeString(file, text.formatted(other.certificate())))).isZero();
    assertThat(err.toString()).contains("other members will reject this member's certificate");
    assertThat(validate(Files.writeString(file, text.formatted(file)))).isEqualTo(1);
    assertThat(err.toString()).contains("cluster.tls.cafile is '" + file);
  }

  @Test
  void theFilesForEtcdAreLookedAt() throws IOException {
    var file = folder.resolve("etcd.yml");
    Files.writeString(
        file,
        """
        scope: main
        name: node1
        restapi: {listen: 127.0.0.1:8008}
        postgresql:
          listen: 127.0.0.1
          data_dir: %s/data
          authentication: {replication: {username: replicator, password: a}}
        etcd3: {host: 127.0.0.1, protocol: https, cacert: %s}
        """
            .formatted(folder, file));

    assertThat(validate(file)).isEqualTo(1);
    assertThat(err.toString()).contains("etcd3.cacert is '%s'".formatted(file));
  }

  @Test
  void patronisDynamicConfigurationFileIsIgnoredWithEtcd() throws IOException {
    var file = member(etcdThatIsDown(), "{\"ttl\": 20}");

    assertThat(validate(file)).isZero();
    assertThat(err.toString()).doesNotContain(Takeover.FILE);
  }

  private static String etcdThatIsDown() {
    return "etcd3: {host: '127.0.0.1:%d'}".formatted(FreePorts.next());
  }

  /** Writes a member's file, and Patroni's copy of the dynamic configuration. */
  private Path member(String more, String copy) throws IOException {
    var data = Files.createDirectories(folder.resolve("data"));
    Files.writeString(data.resolve(Takeover.FILE), copy);
    return Files.writeString(
        folder.resolve("member.yml"),
        """
        scope: main
        name: node1
        restapi: {listen: 127.0.0.1:8008}
        postgresql:
          listen: 127.0.0.1
          data_dir: %s
          authentication: {replication: {username: replicator, password: a}}
        %s
        """
            .formatted(data, more));
  }

  private void lastRunByPatroni() throws IOException {
    Files.writeString(
        folder.resolve("data/postgresql.conf"), "# Do not edit this file manually!\n");
  }

  private static Optional<String> obstacleToStart(Path file) {
    var usable = (AgentFile.Usable) AgentFile.read(ConfigurationSource.of(Optional.of(file)));
    var begin = (Takeover.Begin) AgentFile.takeover(usable.settings());
    return TakeoverCheck.obstacle(begin.settings(), usable.warnings());
  }

  @Test
  void aTakeoverFailsOnTheKeysThatWouldBeDroppedAndOnlyTheFirstStartIsRefused() throws IOException {
    var file = member("cluster: {members: {node1: 127.0.0.1}}\nzone: a", "{\"fence_first\": true}");
    assertThat(validate(file)).as("a copy that came with a clone").isZero();
    assertThat(obstacleToStart(file)).isEmpty();

    lastRunByPatroni();
    assertThat(validate(file)).isEqualTo(1);
    assertThat(err.toString())
        .contains("this member's configuration: zone is not a known key")
        .contains("the dynamic configuration: fence_first is not a known key");
    assertThat(obstacleToStart(file).orElseThrow()).contains("zone", "fence_first");

    Files.createDirectories(folder.resolve("data.matriarch/control"));
    assertThat(obstacleToStart(file)).isEmpty();
  }

  @Test
  void aTakeoverIsRefusedIfPatroniWritesAnotherConfigurationFile() throws IOException {
    var file = member("  config_base_name: site\ncluster: {members: {node1: 127.0.0.1}}", "{}");
    Files.writeString(folder.resolve("data/postgresql.conf"), "# as initdb wrote it\n");

    assertThat(validate(file)).isEqualTo(1);
    assertThat(obstacleToStart(file).orElseThrow())
        .contains("config_base_name", "postgresql.base.conf");
  }

  @Test
  void aTakeoverIsNotValidWithoutAnAnswerFromEtcd() throws IOException {
    var file = member(etcdThatIsDown(), "{}");
    lastRunByPatroni();

    assertThat(validate(file)).isEqualTo(1);
    assertThat(err.toString()).contains("could not read the dynamic configuration from etcd");
  }

  @Test
  void aFileThatIsNotThereIsAProblem() {
    assertThat(validate(folder.resolve("none.yml"))).isEqualTo(1);
    assertThat(err.toString()).contains("none.yml");
  }

  @Test
  void patronisFilesOnThisHostCauseWarningsOrErrors() throws IOException {
    var data = Files.createDirectory(folder.resolve("data"));
    var file =
        Files.writeString(
            folder.resolve("good.yml"),
            """
            scope: main
            name: node1
            restapi: {listen: 127.0.0.1:8008}
            cluster: {members: {node1: 127.0.0.1}}
            postgresql:
              listen: 127.0.0.1:5432
              data_dir: %s
              authentication: {replication: {username: replicator, password: secret}}
              parameters: {wal_max_senders: 10}
            """
                .formatted(data));
    var copy = data.resolve(Takeover.FILE);
    Files.writeString(copy, "{\"synchronous_mode\": true}");
    assertThat(validate(file)).isZero();
    assertThat(err.toString())
        .contains("warning: " + copy)
        .contains("synchronous_mode is 'on', but in bootstrap.dcs it is not set")
        .contains("authentication.superuser has no password")
        .contains("ignoring postgresql.parameters.wal_max_senders = '10', because PostgreSQL ");

    Files.writeString(copy, "{");
    assertThat(validate(file)).isEqualTo(1);
    assertThat(err.toString()).contains(copy + " is corrupt");
  }

  @Test
  void aServerThatIsTooOldForSynchronousModeIsNamedWithTheOneToInstall() throws IOException {
    var programs = Files.createDirectory(folder.resolve("bin"));
    for (var name : List.of("postgres", "initdb", "pg_controldata", "pg_basebackup", "pg_rewind")) {
      var program = programs.resolve(name);
      Files.writeString(program, "#!/bin/sh\necho 'postgres (PostgreSQL) 16.8'\n");
      assertThat(program.toFile().setExecutable(true)).isTrue();
    }
    var file =
        Files.writeString(
            folder.resolve("old.yml"),
            """
            scope: main
            name: node1
            restapi: {listen: 127.0.0.1:8008}
            cluster: {members: {node1: 127.0.0.1}}
            bootstrap: {dcs: {synchronous_mode: quorum}}
            postgresql:
              listen: 127.0.0.1:5432
              data_dir: %s
              bin_dir: %s
              authentication: {superuser: {password: secret}, replication: {username: replicator, password: secret}}
            """
                .formatted(folder.resolve("data"), programs));
    assertThat(validate(file)).isZero();
    assertThat(err.toString())
        .contains("this is 16.8: install 16.9 or newer, or set synchronous_mode to off");
  }
}
