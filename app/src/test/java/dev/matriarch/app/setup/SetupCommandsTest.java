package dev.matriarch.app.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.matriarch.app.Matriarch;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.SampleConfiguration;
import dev.matriarch.app.generate.ThisHost;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.app.setup.member.JoiningFolder;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.backup.repository.InstalledPgBackRest;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.postgres.conf.AgentHbaLines;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.protocol.backup.PgBackRestVersion;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.routing.pgbouncer.DatabasesFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/** {@code init}, {@code install} and {@code certificate}; addresses are those for documentation. */
class SetupCommandsTest {
  private static final List<String> NODES = List.of("node1", "node2", "node3");

  @TempDir private Path folder = Path.of("");

  private record Result(int status, String text) {}

  @BeforeAll
  static void useTheShippedExamples() {
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
  }

  @AfterAll
  static void forgetThem() {
    System.clearProperty("matriarch.home");
  }

  /** A word that begins with {@code ./} is a path in the test's directory. */
  private Result typing(String input, String... words) {
    var text = new StringWriter();
    var keyboard = System.in;
    System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
    try {
      var status =
          Matriarch.commandLine()
              .setOut(new PrintWriter(text, true))
              .setErr(new PrintWriter(text, true))
              .execute(
                  Stream.of(words)
                      .map(it -> it.startsWith("./") ? folder + it.substring(1) : it)
                      .toArray(String[]::new));
      return new Result(status, text.toString());
    } finally {
      System.setIn(keyboard);
    }
  }

  private String succeeds(String command) {
    var result = typing("", command.split(" "));
    assertThat(result.status()).as(result.text()).isZero();
    return result.text();
  }

  private void changesNothing(String command, String message) throws IOException {
    var before = contents();
    var result = typing("n\n", command.split(" "));
    assertThat(result.text()).contains(message).doesNotContain("unexpected");
    assertThat(result.status()).isEqualTo(1);
    assertThat(contents()).isEqualTo(before);
  }

  private Map<Path, String> contents() throws IOException {
    var all = new TreeMap<Path, String>();
    try (var paths = Files.walk(folder)) {
      paths.forEach(it -> all.put(it, Files.isDirectory(it) ? "" : PrivateFiles.read(it)));
    }
    return all;
  }

  private String text(String file) {
    return PrivateFiles.read(folder.resolve(file));
  }

  private String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(file)));
  }

  private static AgentSettings loaded(String yaml) {
    var result = SettingsLoader.parse(yaml);
    assertThat(result).isInstanceOf(SettingsResult.Loaded.class);
    assertThat(result.warnings()).isEmpty();
    return ((SettingsResult.Loaded) result).settings();
  }

  private AgentSettings written(String member) {
    var path = "c/" + member;
    var settings =
        loaded(text(path + "/matriarch.yml").replace("/etc/matriarch", "" + folder.resolve(path)));
    assertThat(SettingsWarnings.of(settings)).isEmpty();
    return EffectiveRouting.of(settings, dynamic(settings));
  }

  private static DynamicSettings dynamic(AgentSettings settings) {
    return DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();
  }

  @Test
  void sitesAndTheLocaleNeedNoEditOfTheFiles() throws IOException {
    var init = "init main --dir ./c 192.0.2.1 192.0.2.2 --witness 192.0.2.3 ";
    changesNothing(init + "--site east=node1,node2", "node3=192.0.2.3 has no site");
    changesNothing(init + "--site east=node1 --site west=node1", "listed twice");
    changesNothing(init + "--site east=db1", "\"db1\" is not one of the members");
    changesNothing(init + "--site east", "Use the form east=node1,node2");
    changesNothing(init + "--locale en;US", "is not a locale");

    succeeds(init + "--site east=node1,192.0.2.2 --site 2=node3 --locale de_DE.UTF-8");

    assertThat(written("node2").tags().site()).contains("east");
    assertThat(written("node3").tags().site()).contains("2");
    assertThat(written("node1").bootstrap().initdb().toString()).contains("locale", "de_DE.UTF-8");
  }

  @ParameterizedTest
  @CsvSource({"/wal, /wal/pg_wal", "/mnt/wal/, /mnt/wal/pg_wal", "/wal/pg_wal, /wal/pg_wal"})
  void theWalGoesIntoASubdirectoryOfItsDisk(String given, Path used) throws IOException {
    var init = "init main --dir ./c 192.0.2.1 192.0.2.2 --witness 192.0.2.3 --wal-dir ";
    for (var wrong : List.of("wal", "/", "/wal/..", "/data/main --data-dir /data/main")) {
      changesNothing(init + wrong, "--wal-dir: ");
    }

    succeeds(init + given);

    assertThat(written("node2").postgresql().orElseThrow().walDir()).contains(used);
    assertThat(written("node3").postgresql()).isEmpty();
  }

  @Test
  void fiveMembersGetTwoSynchronousStandbys() {
    assertThat(
            succeeds(
                "init main --dir ./c 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 --witness 192.0.2.5"))
        .contains("Each commit waits for 2 standbys");

    assertThat(dynamic(written("node1")).synchronous().nodeCount()).isEqualTo(2);
    assertThat(dynamic(written("node5")).synchronous().nodeCount()).isEqualTo(2);
  }

  @Test
  void aStandbyClusterGetsTheRolesOfItsSource() throws IOException {
    succeeds("init east --dir ./east 192.0.2.1");
    var init = "init west --dir ./c 192.0.2.5 192.0.2.6 --witness 192.0.2.7 ";
    var file = " --source-config ./east/node1/matriarch.yml";
    changesNothing(init + file.strip(), "requires --standby-of");
    changesNothing(init + "--standby-of 192.0.2.1 --source-config ./none", "does not exist");
    changesNothing(init + "--standby-of 192.0.2.1 --adopt" + file, "cannot be combined");
    changesNothing(init + "--standby-of 192.0.2.5" + file, "is a member of the new cluster");
    changesNothing(init.replace("west", "east") + "--standby-of 192.0.2.1" + file, "another name");
    for (var server : List.of("192.0.2.1,", "192.0.2.1:0", "localhost", "a;b")) {
      changesNothing(init + "--standby-of " + server + file, "is not an address");
    }

    assertThat(succeeds(init + "--standby-of 192.0.2.1,[2001:db8::1]:5433 2001:db8::2" + file))
        .contains("replicator 192.0.2.6/32")
        .doesNotContain("192.0.2.7/32");

    assertThat(RotatedSettings.roles(written("node2")).values())
        .hasSize(4)
        .allMatch(it -> text("east/node1/matriarch.yml").contains(it.password().orElseThrow()));
    assertThat(written("node3").postgresql()).isEmpty();
    assertThat(dynamic(written("node1")).standbyCluster().orElseThrow().hosts())
        .hasToString("[192.0.2.1:5432, [2001:db8::1]:5433, [2001:db8::2]:5432]");
  }

  @Test
  void aSourceWithoutAgentsNeedsOnlyItsRoles() throws IOException {
    var init = "init west --dir ./c 192.0.2.5 --standby-of old.example.com --source-config ./roles";
    var start =
        """
        \uFEFFpostgresql:\r
          authentication:\r
            superuser: {username: dba, password: '007', sslcert: /elsewhere/dba.crt}\r
        """;
    Files.writeString(folder.resolve("roles"), start);
    changesNothing(init, "postgresql.authentication.replication");
    Files.writeString(
        folder.resolve("roles"), start + "    replication: {username: r, pasword: x}");
    changesNothing(init, "has no postgresql.authentication.replication.password");

    Files.writeString(
        folder.resolve("roles"), start + "    replication: {username: a b, password: 'x: #$1'}");
    succeeds(init);

    var local = written("node1").postgresql().orElseThrow();
    assertThat(local.superuser().password()).contains("007");
    assertThat(local.replication().password()).contains("x: #$1");
    assertThat(local.rewind()).isEmpty();
    assertThat(dynamic(written("node1")).pgHba())
        .contains(
            "hostssl replication,postgres \"a b\" 192.0.2.5/32 scram-sha-256",
            "hostssl postgres dba 192.0.2.5/32 scram-sha-256");
  }

  private String init() {
    return succeeds("init main --dir ./c 203.0.113.1 203.0.113.2 203.0.113.3");
  }

  private void installAll(String option) {
    NODES.forEach(it -> succeeds("install %s --to ./%s ./c/%2$s".formatted(option, it)));
  }

  @Test
  void membersThatShareAHostAreSizedForTheirPartOfIt() {
    assertThat(succeeds("init main 203.0.113.1 203.0.113.2 203.0.113.3 --dir ./c"))
        .contains("100% of its host");
    assertThat(dynamic(written("node1")).hostPercent()).isEqualTo(100);
    assertThat(dynamic(written("node1")).prewarmRate()).isEqualTo(16 << 20);
    succeeds("init trial pg1 pg2 --witness pg3 --compose --dir ./trial");
    assertThat(text("trial/pg1/matriarch.yml")).contains("host_percent: 50");
  }

  @Test
  void eachMemberGetsItsOwnAddressesAndAllGetTheSamePasswords() throws IOException {
    var printed = init();

    var passwords = new ArrayList<String>();
    for (var node : NODES) {
      var settings = written(node);
      var postgres = settings.postgresql().orElseThrow();
      var host = "203.0.113." + node.substring(4);
      assertThat(settings.name().value()).isEqualTo(node);
      assertThat(settings.cluster().members()).hasSize(3);
      assertThat(settings.restApi().connectAddress()).hasToString(host + ":8008");
      assertThat(postgres.connectAddress()).hasToString(host + ":5432");
      assertThat(postgres.pgHba()).isEmpty();
      assertThat(dynamic(settings).pgHba())
          .contains("hostssl all all samenet scram-sha-256")
          .contains("hostssl replication,postgres replicator 203.0.113.3/32 scram-sha-256")
          .contains("hostssl postgres rewinder 203.0.113.1/32 scram-sha-256");
      assertThat(text("c/superuser.pgpass"))
          .isEqualTo("*:*:*:postgres:" + postgres.superuser().password().orElseThrow() + "\n");
      passwords.add(settings.restApi().authentication().orElseThrow().password());
      Stream.of(postgres.superuser(), postgres.replication(), postgres.rewind().orElseThrow())
          .forEach(it -> passwords.add(it.password().orElseThrow()));
      assertThat(printed).contains("scp -rp %s/c/%s %s:".formatted(folder, node, host));
    }
    assertThat(passwords.stream().distinct()).hasSize(4).allMatch(it -> it.length() == 32);
    assertThat(printed).doesNotContain(passwords);
    for (var file : contents().entrySet()) {
      assertThat(mode(file.getKey()).endsWith("------"))
          .isEqualTo(!file.getKey().startsWith(folder.resolve("c/client")));
      assertThat(file.getValue()).doesNotContain("10.0.0.", "change-me");
      assertThat(file.getValue().contains(text("c/ca.key")))
          .isEqualTo(file.getKey().endsWith("c/ca.key"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--strict, direct, ca.crt haproxy.cfg",
    "--no-secure --tls, direct, ca.crt haproxy.cfg",
    "--secure --pgbouncer, direct, ca.crt haproxy.cfg",
    "--no-secure --etcd 127.0.0.1:1, direct, haproxy.cfg",
    "--secure --pgbouncer --standby-of 192.0.2.9 --source-config ./east/node1/matriarch.yml, read,"
        + " ca.crt haproxy.cfg"
  })
  void theClientsGetAFolderThatEverybodyCanRead(String options, String route, String names)
      throws IOException {
    succeeds("init east --dir ./east 192.0.2.9");

    var printed = succeeds("init main --dir ./c 192.0.2.1 192.0.2.2 " + options);

    assertThat(printed)
        .contains(
            "scp -p %s/c/client/* HAPROXY_HOST:/etc/haproxy/".formatted(folder),
            "matriarch dsn --for libpq --route " + route);
    assertThat(mode(Path.of("c"))).isEqualTo("rwx------");
    assertThat(mode(Path.of("c/client"))).isEqualTo("rwxr-xr-x");
    assertThat(folder.resolve("c/client").toFile().list()).containsOnly(names.split(" "));
    for (var name : List.of(names.split(" "))) {
      assertThat(mode(Path.of("c/client", name))).isEqualTo("rw-r--r--");
      assertThat(text("c/client/" + name)).isEqualTo(text("c/node1/" + name));
    }
  }

  @Test
  void theClientsCopyOfTheCaFollowsItsReplacement() throws IOException {
    succeeds("init main --dir ./c --secure 192.0.2.1");
    var copy = folder.resolve("c/client/ca.crt");
    changesNothing("certificate new-ca ./c/client", "is the clients' folder");
    assertThat(succeeds("certificate renew ./c")).contains("of node1.", "clients need no new file");

    assertThat(succeeds("certificate new-ca ./c")).contains("Copy " + copy);
    assertThat(MemberFolder.certificates(copy)).hasSize(2);
    assertThat(succeeds("certificate renew ./c")).contains("already have the current " + copy);
    assertThat(succeeds("certificate drop-old-ca ./c")).contains("Copy " + copy);

    assertThat(MemberFolder.certificates(copy)).hasSize(1);
    assertThat(copy).hasContent(text("c/node1/ca.crt"));
    assertThat(mode(copy)).isEqualTo("rw-r--r--");
  }

  @Test
  void aDirectoryWithoutAClientFolderGetsNone() throws IOException {
    succeeds("init main --dir ./c --secure 192.0.2.1");
    Files.move(folder.resolve("c/client"), folder.resolve("elsewhere"));

    assertThat(succeeds("certificate new-ca ./c")).contains("Copy %s/c/ca.crt".formatted(folder));
    assertThat(folder.resolve("c/client")).doesNotExist();
  }

  @Test
  void aMemberNamedClientDoesNotShareItsFolder() throws IOException {
    assertThat(succeeds("init main --dir ./first --secure client=192.0.2.1"))
        .contains("first/client.d/* HAPROXY_HOST");
    for (var later : List.of("added", "joined")) {
      succeeds("init main --secure 192.0.2.1 --dir ./" + later);
    }
    succeeds("certificate add ./added client=192.0.2.2");
    var joining =
        new JoiningFolder(folder.resolve("joined"), Member.parse("client=192.0.2.2", 0, false));
    joining.addConfiguration("");
    assertThat(joining.exists()).isFalse();
    joining.write();

    for (var directory : List.of("first", "added", "joined")) {
      assertThat(succeeds("certificate new-ca ./" + directory)).contains("client.d/ca.crt");
      assertThat(mode(Path.of(directory, "client"))).isEqualTo("rwx------");
      assertThat(folder.resolve(directory + "/client.d").toFile().list())
          .containsOnly("ca.crt", "haproxy.cfg");
    }
  }

  @Test
  void aClusterWithEtcdHasAShortLeaseAndItsFilesAreInstalled() throws IOException {
    succeeds("init other --dir ./etcd client=192.0.2.9");
    Files.writeString(folder.resolve("password"), "a: '#b\n");

    var printed =
        succeeds(
            "init main --dir ./c 192.0.2.1 192.0.2.2 --secure --etcd https://127.0.0.1:1"
                + " --etcd-cacert ./etcd/ca.crt --etcd-cert ./etcd/client/member.crt"
                + " --etcd-key ./etcd/client/member.key --etcd-username agent"
                + " --etcd-password-file ./password");
    succeeds("install --force --to ./node1 ./c/node1");

    assertThat(printed)
        .contains(
            "could not check that etcd has no keys below /service/main/",
            "--auto-compaction-retention=1h")
        .doesNotContain(SettingsWarnings.TWO_MEMBERS);
    var settings = loaded(text("node1/matriarch.yml"));
    var etcd = settings.store().orElseThrow();
    assertThat(etcd.members()).singleElement().hasToString("https://127.0.0.1:1");
    assertThat(etcd.login().orElseThrow().password()).isEqualTo("a: '#b");
    assertThat(etcd.caFile().orElseThrow())
        .hasParent(folder.resolve("node1"))
        .hasContent(text("etcd/ca.crt"));
    assertThat(etcd.certificate().orElseThrow().keyFile())
        .hasParent(folder.resolve("node1"))
        .hasContent(text("etcd/client/member.key"));
    assertThat(settings.cluster().tls()).isPresent();
    assertThat(dynamic(settings).ttl()).hasSeconds(5);
    assertThat(dynamic(settings).loopWait()).hasSeconds(1);
    assertThat(settings.bootstrap().dcs()).containsEntry("failsafe_mode", true);

    var joining = new JoiningFolder(folder.resolve("c"), Member.parse("192.0.2.3", 3, false));
    assertThat(joining.addSharedFiles(folder.resolve("node1/matriarch.yml")))
        .containsEntry(etcd.caFile().orElseThrow().toString(), "/etc/matriarch/etcd-ca.crt");
    joining.write();
    assertThat(text("c/node3/etcd-client.key")).isEqualTo(text("etcd/client/member.key"));
  }

  @Test
  void optionsThatCannotWorkWithEtcdAreRefused() throws IOException {
    Files.writeString(folder.resolve("empty"), "");
    var init = "init main --dir ./c 192.0.2.1 192.0.2.2 ";
    var plain = init + "--etcd 127.0.0.1:1 --no-secure ";
    var encrypted = init + "--etcd https://127.0.0.1:1 --no-secure ";

    changesNothing(init + "--etcd-username agent", "require --etcd URL");
    changesNothing(init + "--etcd ftp://127.0.0.1", "--etcd has an invalid address: Specify each");
    changesNothing(plain + "--witness 192.0.2.3", "members have no votes");
    changesNothing(plain + "--compose", "--etcd cannot be used with --compose");
    changesNothing(plain + "--etcd-username agent", "specify both");
    changesNothing(plain + "--etcd-username agent --etcd-password-file ./empty", "one line");
    changesNothing(
        plain + "--etcd-username agent --etcd-password-file ./missing",
        "missing: No such file or directory");
    changesNothing(plain + "--etcd-cacert ./empty", "begin with https://");
    changesNothing(init + "--etcd https://127.0.0.1:1", "controls the cluster");
    changesNothing(encrypted + "--etcd-key ./empty", "requires --etcd-cert");
    changesNothing(encrypted + "--etcd-cacert ./missing", "does not exist");
    changesNothing(encrypted + "--etcd-cacert ./empty", "--etcd-cacert is");
  }

  @Test
  void plainNamesBecomeTheServicesOfOneComposeFile() throws IOException {
    succeeds("init --compose Main --dir ./c pg1 no --witness w --image example/db:1");

    Map<String, Map<String, Map<String, Object>>> file = new Yaml().load(text("c/compose.yaml"));
    assertThat(file.get("services"))
        .containsOnlyKeys("pg1", "no", "w", "haproxy")
        .hasEntrySatisfying("no", it -> assertThat(it).containsEntry("image", "example/db:1"));
    assertThat(file.get("volumes")).containsOnlyKeys("pg1-data", "no-data", "w-data");
    assertThat(text("c/client/haproxy.cfg"))
        .contains("resolvers dns", "server no no:5432", "bind *:5000");
    assertThat(written("pg1").bootstrap().method()).asString().contains("container/bootstrap");
    for (var member : List.of("pg1", "w")) {
      assertThat(written(member).cluster().dataDir()).hasToString("/var/lib/postgresql/agent");
    }
    succeeds("certificate renew ./c");
    assertThat(mode(Path.of("c/pg1/member.key"))).isEqualTo("rw-r-----");
    assertThat(mode(Path.of("c/ca.key"))).isEqualTo("rw-------");
    assertThat(text("c/.gitignore")).isEqualTo("*\n");
  }

  @Test
  void aComposeProjectHasPgBouncerOnlyOnRequest() throws IOException {
    assertThat(succeeds("init --compose --pgbouncer main --dir ./c pg1 client --witness w"))
        .contains(
            "dsn --for libpq --route direct --sslrootcert \"$PWD/client.d/ca.crt\"",
            "./client.d:/etc/haproxy:ro,z",
            "--route direct --host haproxy\n");
    assertThat(text("c/compose.yaml"))
        .contains("127.0.0.1:5002:5002", "./client.d:/usr/local/etc/haproxy:");
    assertThat(text("c/client.d/haproxy.cfg")).contains("server pg1 pg1:6432");
    assertThat(text("c/pg1/pgbouncer.ini"))
        .contains(
            "%include /var/lib/postgresql/agent/pgbouncer.ini", "client_tls_sslmode = require")
        .doesNotContain("/etc/pgbouncer", "/var/lib/matriarch", "logfile", "pidfile");
    assertThat(mode(Path.of("c/pg1/pgbouncer.ini"))).isEqualTo("rw-r-----");
    assertThat(folder.resolve("c/w/pgbouncer.ini")).doesNotExist();

    assertThat(succeeds("init --compose --no-secure main --dir ./d pg1 pg2 pg3"))
        .contains("--route direct\n");
    assertThat(text("d/compose.yaml")).contains("127.0.0.1:5003:5003").doesNotContain("5002");
    assertThat(dynamic(written("pg1")).routing().poolerSockets()).hasSize(1);
    assertThat(text("d/pg1/matriarch.yml")).doesNotContain("6432");
    assertThat(folder.resolve("d/pg1/pgbouncer.ini")).doesNotExist();
  }

  @Test
  void eachHostGetsAComposeFileOfItsOwn() {
    succeeds("init --compose main --dir ./c 192.0.2.1 192.0.2.2 db3.example.com");

    assertThat(dynamic(written("db3")).security().verifyServers()).isTrue();
    assertThat(folder.resolve("c/compose.yaml")).doesNotExist();
    assertThat(text("c/db3/compose.yaml"))
        .contains("network_mode: host", "db3-data:/var/lib/postgresql\n")
        .doesNotContain("node1", "ports");
  }

  @Test
  void optionsThatDoNotFitContainersAreRefused() throws IOException {
    var init = "init main --dir ./c pg1 pg2 pg3 ";
    changesNothing(init + "--image x", "requires --compose");
    changesNothing(init + "--compose --image ${X}\"", "not an image name");
    changesNothing(init + "--compose --virtual-ip 192.0.2.9", "--virtual-ip cannot be used");
    changesNothing(init + "--no-pgbouncer", "requires --compose");
    changesNothing(init + "--compose --pgbouncer --no-pgbouncer", "cannot be used together");
    changesNothing(init + "--compose --clients 10.0.0.0/8", "no effect on one host");
    changesNothing(init + "192.0.2.1 --compose", "mix service names and hosts");
    changesNothing(init + "haproxy --compose", "Choose another member name");
  }

  @Test
  void hostNamesAndAWitnessAreAccepted() {
    succeeds(
        "init no --dir ./c DB1.example.com on=db2.example.com --witness w.example.com --clients"
            + " 10.1.0.0/16 --clients fd00::/64");

    var postgres = written("on").postgresql().orElseThrow();
    assertThat(written("db1").scope()).isEqualTo("no");
    assertThat(postgres.listenAddresses()).isEqualTo("*");
    assertThat(dynamic(written("w")).pgHba())
        .contains(
            "hostssl all all 10.1.0.0/16 scram-sha-256", "hostssl all all fd00::/64 scram-sha-256")
        .containsOnlyOnce("hostssl replication,postgres replicator all scram-sha-256")
        .noneMatch(it -> it.contains("samenet"));
    assertThat(written("w").postgresql()).isEmpty();
    assertThat(text("c/w/haproxy.cfg"))
        .contains(
            "server on db2.example.com:5432 check port 8008",
            "server on db2.example.com:5432 check\n",
            "{ path /primary/on } { srv_is_up(agents/on) }")
        .doesNotContain("w.example.com", "node3");
    succeeds("certificate renew ./c on");
    assertThat(new MemberFolder(folder.resolve("c/on")).member().host())
        .isEqualTo("db2.example.com");
  }

  @Test
  void omittedArgumentsArePromptedFor() {
    var result = typing("\n2001:db8::1, [2001:db8::2]  c=2001:DB8::3\n", "init", "--dir", "./c");

    assertThat(result.status()).as(result.text()).isZero();
    assertThat(written("node2").scope()).isEqualTo("main");
    assertThat(written("c").cluster().connectAddress()).hasToString("[2001:db8::3]:7400");
    assertThat(text("c/c/haproxy.cfg"))
        .contains("bind 127.0.0.1:5000", "server node2 [2001:db8::2]:5432");
    assertThat(succeeds("certificate renew ./c")).contains("of c, node1, node2.");
    assertThat(typing("", "init", "--dir", "./d").text()).contains("init CLUSTER HOST...");
  }

  @Test
  void eachMemberWithPostgresCanGetAPgBouncer() throws IOException {
    var printed =
        succeeds(
            "init main --dir ./c --no-secure --tls --pgbouncer --clients 10.1.0.0/16 192.0.2.1"
                + " db2.example.com --witness w=192.0.2.3");

    var settings = written("db2");
    var postgres = settings.postgresql().orElseThrow();
    var password = postgres.lookup().orElseThrow().password().orElseThrow();
    assertThat(settings.pgBouncer().sockets())
        .containsExactly(Path.of("/var/run/postgresql/.s.PGSQL.6432"));
    assertThat(text("c/db2/pgbouncer.ini"))
        .contains("unix_socket_dir = /var/run/postgresql\n", "listen_port = 6432\n")
        .endsWith("%include " + DatabasesFile.of(settings).path() + "\n");
    assertThat(text("c/db2/userlist.txt")).doesNotContain(password);
    assertThat(mode(Path.of("c/db2/userlist.txt"))).isEqualTo("rw-------");
    assertThat(dynamic(settings).pgHba())
        .contains(
            "hostssl all all 10.1.0.0/16 scram-sha-256",
            "hostssl all all 192.0.2.1/32 scram-sha-256",
            "hostssl all all samenet scram-sha-256")
        .noneMatch(it -> it.contains("192.0.2.3"));
    assertThat(written("w").pgBouncer().sockets()).isEmpty();
    assertThat(folder.resolve("c/w/userlist.txt")).doesNotExist();
    assertThat(text("c/w/haproxy.cfg"))
        .contains(
            "bind 127.0.0.1:5000",
            "bind 127.0.0.1:5002",
            "server node1 192.0.2.1:6432 check port 8008")
        .contains("server db2 db2.example.com:6432 check port 8008\n")
        .doesNotContain("10.0.0.", "Append");
    assertThat(printed).contains("packages: pgbouncer", "firewall").doesNotContain(password);
  }

  @Test
  void theLookupRoleIsAdmittedOnlyFromMembersIncludingLaterOnes() {
    succeeds(
        "init main --dir ./c --secure --pgbouncer --clients 10.1.0.0/16 192.0.2.1 192.0.2.2"
            + " --witness w=192.0.2.3");

    var settings = written("node1");
    var hba = dynamic(settings).pgHba();
    var roles = " all pgbouncer_lookup,pgbouncer_lookup_spare ";
    assertThat(hba)
        .containsSequence(
            "hostssl" + roles + "samehost scram-sha-256",
            "hostssl" + roles + "192.0.2.1/32 scram-sha-256",
            "hostssl" + roles + "192.0.2.2/32 scram-sha-256",
            "host" + roles + "all reject",
            "hostssl all all 10.1.0.0/16 scram-sha-256");

    var postgres = settings.postgresql().orElseThrow();
    var access = new PoolerAccess(String.join("\n", hba), postgres);
    var needs =
        new AgentHbaLines.Needs(
            postgres.superuser(),
            "postgres",
            List.of(InetAddress.getLoopbackAddress()),
            access.reservedLogins(),
            List.of(InetAddress.ofLiteral("192.0.2.2"), InetAddress.ofLiteral("10.1.0.7")),
            () -> true,
            () -> true);
    assertThat(access.refusedRole("10.1.0.7")).isEmpty();
    var many =
        IntStream.range(0, 1000)
            .mapToObj(it -> "hostssl db%d role%d 10.2.%d.0/24 md5\n".formatted(it, it, it % 250))
            .collect(Collectors.joining());
    var large =
        new PoolerAccess(
            "host all pgbouncer_lookup all md5\nhost db7 role7 all reject\n" + many, postgres);
    assertThat(large.refusedRole("10.1.0.7")).contains(PoolerAccess.ANY);
    assertThat(large.refusedRole("10.2.7.1")).isEmpty();
    assertThat(new PoolerAccess(many, postgres).refusedRole("10.2.7.1"))
        .contains("pgbouncer_lookup");
    assertThat(AgentHbaLines.of(hba, needs).lines())
        .containsExactly(
            "hostssl all \"pgbouncer_lookup\" 10.1.0.7/32 scram-sha-256",
            "hostssl all \"pgbouncer_lookup_spare\" 10.1.0.7/32 scram-sha-256");
  }

  @Test
  void pgBouncerIsOptionalAndWorksWithIpv6() {
    assertThat(init()).doesNotContainIgnoringCase("pgbouncer");
    assertThat(written("node1").pgBouncer().sockets()).isEmpty();
    assertThat(folder.resolve("c/node1/pgbouncer.ini")).doesNotExist();

    succeeds("init main --dir ./d --pgbouncer 2001:db8::1");
    assertThat(text("d/node1/haproxy.cfg"))
        .contains("bind 127.0.0.1:5002", "node1 [2001:db8::1]:6432");
  }

  @Test
  void theDataDirectoryCanBeChosen() {
    succeeds("init main --dir ./c --data-dir /srv/pg/main/ 192.0.2.1");

    assertThat(written("node1").postgresql().orElseThrow().dataDir()).hasToString("/srv/pg/main");
  }

  @Test
  void theBackupKeyIsOnlyInItsFilesAndIsNeverReplaced() throws IOException {
    var printed =
        succeeds(
            "init main --dir ./c --backup /b 203.0.113.1 203.0.113.2 --witness" + " w=203.0.113.3");
    var key = text("c/backup-key.conf");
    succeeds("install --force --to ./etc ./c/node1");

    assertThat(dynamic(written("node1")).backup().orElseThrow().isEncrypted()).isTrue();
    assertThat(printed + text("etc/matriarch.yml"))
        .contains("no backup can be restored without it")
        .doesNotContain(BackupKey.parse(key).orElseThrow().passphrase());
    assertThat(folder.resolve("c/w/backup-key.conf")).doesNotExist();

    var joining =
        new JoiningFolder(
            folder.resolve("c"), Member.parseAll(List.of("new=192.0.2.4"), List.of()).getFirst());
    joining.addSharedFiles(folder.resolve("etc/matriarch.yml"));
    joining.write();
    succeeds("backup --create-key ./c/backup-key.conf");
    Files.writeString(folder.resolve("saved"), "\uFEFF" + key.strip().replace("\n", "\r\n"));
    succeeds("init main --dir ./again --backup /b --backup-key-file ./saved 192.0.2.1");
    assertThat(List.of("c", "c/node2", "c/new", "etc", "again/node1"))
        .allMatch(it -> text(it + "/backup-key.conf").equals(key));

    succeeds("backup --create-key ./other");
    changesNothing(
        "install --force --to ./etc ./c/node1 --backup-key-file ./other", "has another key");
    changesNothing("backup --create-key ./c/ca.key", "is not a backup key");
    changesNothing("init main --dir ./d --backup-key-file ./other 192.0.2.1", "requires --backup");
  }

  @Test
  void onAMemberTheOperatorMustBringTheBackupKey() throws IOException, InterruptedException {
    var own = ThisHost.detect().address();
    assumeFalse(own.startsWith("127."), "init refuses loopback addresses");
    var init = "init main --backup /b 203.0.113.1 %s 203.0.113.3 --dir ./".formatted(own);
    changesNothing(init + "c", "would be lost with the cluster");
    var advised = typing("", (init + "c").split(" ")).text().lines().toList().get(1);
    var shell = new ProcessBuilder("sh", "-c", advised).directory(folder.toFile());
    assertThat(shell.start().waitFor()).isZero();
    assertThat(shell.start().waitFor()).as("replacing the key").isNotZero();

    succeeds(init + "c --backup-key-file ./backup-key.conf");
    succeeds(init + "plain --no-secure");

    assertThat(text("c/node2/backup-key.conf")).contains(text("backup-key.conf"));
    assertThat(dynamic(written("node2")).backup().orElseThrow().isEncrypted()).isTrue();
    assertThat(folder.resolve("plain/backup-key.conf")).doesNotExist();
  }

  @Test
  void sharedSettingsAreDynamicAndTheKeysOfS3AreNot() throws IOException {
    Files.writeString(folder.resolve("keys"), "id:very/secret\n");
    var printed =
        succeeds(
            "init main --dir ./c --tls --pgbouncer --virtual-ip 2001:db8::9 --backup s3://abc/pg"
                + " --s3-key-file ./keys 203.0.113.1 203.0.113.2 --witness w=203.0.113.3");
    succeeds("install --force --to ./etc ./c/node1");

    var settings = written("node1");
    assertThat(dynamic(settings)).isEqualTo(dynamic(written("w")));
    assertThat(dynamic(settings).parameters()).containsEntry("archive_mode", "on");
    assertThat(dynamic(settings).backup().orElseThrow().restoresReplicas()).isTrue();
    assertThat(dynamic(settings).pgHba())
        .allMatch(it -> it.matches("local .*|hostssl .*|.* reject|.* (127.0.0.1/32|::1/128) .*"));
    assertThat(settings.virtualIps()).containsExactly("2001:db8::9");
    assertThat(settings.postgresql().orElseThrow().listenAddresses()).isEqualTo("*");
    assertThat(text("c/node1/pgbouncer.ini")).contains("client_tls_sslmode = require");
    assertThat(printed + text("etc/matriarch.yml"))
        .doesNotContain("very/secret")
        .contains("ssl_key_file: '" + folder);
    assertThat(text("etc/s3-keys.conf")).contains("repo1-s3-key-secret=very/secret\n");
    assertThat(folder.resolve("c/w/s3-keys.conf")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.3, AFTER_FIRST_STANDBY",
    "192.0.2.3 --strict, ALWAYS",
    "--witness 192.0.2.3, OFF",
    "--witness 192.0.2.3 --strict, ALWAYS"
  })
  void aClusterWithTwoStandbysIsStrict(String third, Strictness strict) throws IOException {
    succeeds("init main --dir ./c 192.0.2.1 192.0.2.2 " + third);

    assertThat(dynamic(written("node1")).synchronous().strictness()).isEqualTo(strict);
    assertThat(text("c/node1/matriarch.yml"))
        .contains("on the primary alone", "synchronous_mode_strict: ");
  }

  @ParameterizedTest
  @CsvSource({"'', true", "--secure, true", "--tls, true", "--no-secure --tls, false"})
  void theSecuritySettingsAreOnUnlessTheyAreDeclined(String option, boolean isOn) {
    var printed =
        succeeds(
            "init main --dir ./c --pgbouncer 192.0.2.1 192.0.2.2 --witness w=192.0.2.3 " + option);

    var dynamic = dynamic(written("node1"));
    assertThat(dynamic.security()).isEqualTo(new Security(isOn, isOn, isOn));
    assertThat(dynamic).isEqualTo(dynamic(written("w")));
    assertThat(dynamic.pgHba())
        .allMatch(it -> it.matches("local .*|hostssl .*|.* reject|.* 127.0.0.1/32 .*"));
    assertThat(text("c/node1/matriarch.yml")).contains("ssl: 'on'");
    assertThat(printed.contains("from any address")).isEqualTo(!isOn);
  }

  @Test
  void twoMembersGetAWarning() {
    assertThat(succeeds("init main --dir ./c 192.0.2.1 192.0.2.2")).contains("survives no failure");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          192.0.2.1 192.0.2.2 192.0.2.3 | not a valid cluster name
          ../up 192.0.2.1 | not a valid cluster name
          main ../up=192.0.2.1 | not a valid member name
          main ca.key=192.0.2.1 | not a valid member name
          main =192.0.2.1 | not a valid member name
          main 192.0.2.1:7400 | without a port
          main [2001:db8::1]:7400 | without a port
          main 192.0.2.256 | not a host name
          main 192.0.2 | not a host name
          main 192.0.2.010 | not a host name
          main db_1 | not a host name
          main a,DNS:b | not a host name
          main $(id) | not a host name
          main ::ffff:192.0.2.1 | not a host name
          main localhost | cannot connect
          main 0.0.0.0 | cannot connect
          main fe80::1 | cannot connect
          main 192.0.2.1 --witness 192.0.2.1 | on the same host
          main 2001:db8::1 2001:db8:0::1 | on the same host
          main db.example.com db.example.org | the same name
          main a-b=192.0.2.1 A_b=192.0.2.2 | the same name
          main 192.0.2.1 2001:db8::1 | mix IPv4 and IPv6
          main 192.0.2.1 --clients 10.0.0.1 | is not a network
          main 192.0.2.1 --clients 10.0.0.0/33 | is not a network
          main 192.0.2.1 --virtual-ip 192.0.2.1 | belongs to a member
          main 192.0.2.1 --virtual-ip 192.0.2.9/24 | --virtual-ip is not
          main 192.0.2.1 --witness 192.0.2.2 --strict | there is no standby
          main 192.0.2.1 --secure --no-secure | cannot be used together
          main 192.0.2.1 --adopt | --adopt requires a choice
          main 192.0.2.1 --backup relative | --backup is not
          main 192.0.2.1 --from-backup | requires the repository
          main 192.0.2.1 --to latest | require --from-backup
          main 192.0.2.1 --from-backup --backup /b --to noon | not a valid time
          main 192.0.2.1 --from-backup --backup /b --to 2999-01-01T00:00Z | in the future
          main 192.0.2.1 --from-backup --backup /b --stanza a;b | --stanza is not
          main 192.0.2.1 --backup /b --s3-region a | require --backup s3
          main 192.0.2.1 --backup s3://abc --s3-key-file /dev/null | ACCESS_KEY:SECRET_KEY
          main 192.0.2.1 --data-dir pg/data | an absolute path
          main 192.0.2.1 --data-dir /data | two levels
          main 192.0.2.1 --data-dir /srv/../etc | cannot be used
          """)
  void badInputWritesNothing(String arguments, String message) throws IOException {
    changesNothing("init --dir ./c " + arguments, message);
  }

  @Test
  void noEmptyClusterIsWrittenForAStanzaWithBackups(@TempDir Path repository) throws IOException {
    Files.createDirectories(repository.resolve("backup/main/20270314-010002F"));

    changesNothing("init --dir ./c main 192.0.2.1 --backup " + repository, "init --from-backup");
  }

  @Test
  void aBucketWithADotIsRefusedWhereThePgBackRestIsKnownToRejectIt() throws IOException {
    var version = InstalledPgBackRest.version(Optional.empty()).orElseThrow();
    var command = "init --dir ./c main --backup s3://a.b.c/pg ";
    var own =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(it ->
                it instanceof Inet4Address && !it.isLoopbackAddress() && !it.isLinkLocalAddress())
            .findFirst();
    if (own.isPresent() && version.isBefore(PgBackRestVersion.DOTTED_BUCKETS)) {
      changesNothing(
          command + own.get().getHostAddress(),
          "pgBackRest " + version + " rejects the bucket a.b.c");
    }

    assertThat(succeeds(command + "192.0.2.1")).contains("needs pgBackRest 2.58");
  }

  @Test
  void aLineBreakCannotReachAFile() {
    for (var text : List.of("db1\n", "a\nb=db1", "192.0.2.1\n")) {
      assertThatThrownBy(() -> Member.parse(text, 1, false)).isInstanceOf(CliFailure.class);
    }
  }

  @Test
  void aFailedWriteLeavesNothingBehind() throws IOException {
    Files.writeString(folder.resolve("file"), "");
    var before = contents();
    var files =
        new PrivateFiles().put(folder.resolve("a/b/c"), "").put(folder.resolve("file/d"), "");

    assertThatThrownBy(files::write).hasMessageContaining("could not write");
    assertThat(contents()).isEqualTo(before);
  }

  @Test
  void nothingIsOverwritten() throws IOException {
    init();
    changesNothing("init main --dir ./c 192.0.2.1", "already exists");
    changesNothing("certificate add ./c node1=192.0.2.9", "already exists");
    succeeds("install --force --to ./etc ./c/node1");

    var before = contents();
    succeeds("install --force --to ./etc ./c/node1");
    assertThat(contents()).isEqualTo(before);
  }

  @Test
  void anotherMembersHostRefusesTheFolderButNatAndASharedHostDoNot() throws IOException {
    var own = ThisHost.detect().address();
    assumeFalse(own.startsWith("127."), "init refuses loopback addresses");
    succeeds("init main --dir ./c 203.0.113.1 %s 203.0.113.3".formatted(own));

    changesNothing("install --force --to ./etc ./c/node1", "this host has the address of node2");
    assertThat(succeeds("install --to ./a ./c/node2")).doesNotContain("warning");
    assertThatNoException()
        .isThrownBy(() -> HostAddresses.refuseOtherMembers("a", own, Map.of("b", own)));
    succeeds("init main --dir ./nat 203.0.113.1 203.0.113.2 203.0.113.3");
    assertThat(succeeds("install --force --to ./etc ./nat/node1")).contains("behind NAT");
  }

  @Test
  void theRightFolderReplacesAMemberThatHasNeverJoined() throws IOException {
    initWithOwnDirectories();
    succeeds("install --force --to ./etc ./c/node2");
    var wrong = text("etc/matriarch.yml");
    var voter = folder.resolve("state/voter.json");
    try (var _ = StateFile.open(new FileDisk(), voter, "main", new NodeId("node2"))) {
      changesNothing("install --to ./etc ./c/node3", "member node2 of cluster main has never");
      changesNothing("install --force --to ./etc ./c/node3", "the agent is running");
    }
    var votes = text("state/voter.json");
    Files.writeString(folder.resolve("state/certificates.json"), "of node2");

    succeeds("install --force --to ./etc ./c/node3");

    assertThat(text("etc/matriarch.yml")).contains("name: node3");
    assertThat(text("etc/member.key")).isEqualTo(text("c/node3/member.key"));
    assertThat(voter).doesNotExist();
    assertThat(contents().values()).contains(wrong, votes, "of node2");
    assertThat(folder.resolve("state/certificates.json")).doesNotExist();
  }

  @Test
  void anInterruptedInstallIsCompletedWithAnyFolder() throws IOException {
    initWithOwnDirectories();
    succeeds("install --force --to ./etc ./c/node2");
    Files.delete(folder.resolve("etc/matriarch.yml"));

    succeeds("install --force --to ./etc ./c/node3");

    assertThat(new MemberFolder(folder.resolve("etc")).commonName()).isEqualTo("node3");
    assertThat(typing("", "--validate-config", "./etc/matriarch.yml").status()).isZero();
  }

  @Test
  void aMemberThatHasJoinedIsNeverReplaced() throws IOException {
    initWithOwnDirectories();
    succeeds("install --force --to ./etc ./c/node2");
    Files.createDirectories(folder.resolve("state/control"));
    new PrivateFiles().put(folder.resolve("data/PG_VERSION"), "15\n").write();

    changesNothing("install --force --to ./etc ./c/node3", "already member node2 of cluster main");
    new PrivateFiles().put(folder.resolve("state/voter.json"), "damaged").write();
    Files.delete(folder.resolve("data/PG_VERSION"));
    changesNothing("install --force --to ./etc ./c/node3", "already member node2 of cluster main");
  }

  @Test
  void withEtcdAMemberThatHasRunIsNeverReplaced() throws IOException {
    initWithOwnDirectories();
    succeeds("install --force --to ./etc ./c/node2");
    Files.createDirectories(folder.resolve("state/control"));
    Files.writeString(
        folder.resolve("etc/matriarch.yml"),
        """
        scope: main
        name: node2
        etcd3: {hosts: '127.0.0.1:1'}
        cluster: {data_dir: %s/state}
        """
            .formatted(folder));

    changesNothing("install --force --to ./etc ./c/node3", "already member node2 of cluster main");
  }

  @Test
  void aMemberThatWasHandedBackIsNotInstalledAgain() throws IOException {
    initWithOwnDirectories();
    succeeds("install --force --to ./etc ./c/node2");
    Files.move(
        folder.resolve("etc/matriarch.yml"), folder.resolve("etc/matriarch.yml.handed-back"));

    changesNothing("install --force --to ./etc ./c/node2", "this member was handed back");
  }

  private void initWithOwnDirectories() throws IOException {
    init();
    for (var node : NODES) {
      var file = "c/%s/matriarch.yml".formatted(node);
      Files.writeString(
          folder.resolve(file),
          text(file)
              .replace("/var/lib/matriarch", folder + "/state")
              .replace(HostLayout.ofThisHost().dataDirectory(), folder + "/data"));
    }
  }

  @Test
  void onlyACopyOfAMembersFolderIsToBeRemoved() throws IOException {
    init();
    Files.move(folder.resolve("c/node2"), folder.resolve("copy"));

    assertThat(typing("y\n", "install", "--to", "./a", "./c/node1").text())
        .contains("Start the agent")
        .doesNotContain("Remove");
    assertThat(typing("y\n", "install", "--to", "./b", "./copy").text()).contains("Remove");
  }

  @Test
  void anInstalledMemberIsValidAndPrivate() throws IOException {
    init();
    var etc = "./it's #1";

    assertThat(typing("y\n", "install", "--to", etc, "./c/node2").status()).isZero();

    assertThat(typing("", "--validate-config", etc + "/matriarch.yml").text())
        .contains("the configuration is valid")
        .doesNotContain("cluster.tls", "restapi", "password");
    for (var name : List.of("matriarch.yml", "member.key")) {
      assertThat(mode(Path.of(etc, name))).matches("rw-[r-]-----");
    }
  }

  @Test
  void aWrongOrDamagedFolderIsNotInstalled() throws IOException {
    init();
    changesNothing("install --to ./etc ./c", "Specify the folder of one member");
    changesNothing("install --to ./etc ./c/node1", "not an address of this host");
    Files.writeString(folder.resolve("c/node1/member.key"), text("c/node2/member.key"));
    changesNothing("install --force --to ./etc ./c/node1", "does not match the certificate");
    Files.writeString(folder.resolve("c/node2/ca.crt"), Openssl.newCa().certificate());
    changesNothing("install --force --to ./etc ./c/node2", "is not signed by a CA");
    Files.writeString(folder.resolve("c/node3/matriarch.yml"), "scope: main\n");
    changesNothing("install --force --to ./etc ./c/node3", "name is missing");
  }

  @Test
  void certificatesAreAddedAndRenewed() throws IOException {
    init();
    installAll("--force");
    var others = text("c/node2/member.crt");
    var key = text("node1/member.key");
    Files.setPosixFilePermissions(
        folder.resolve("node1/member.key"), PosixFilePermissions.fromString("r--------"));

    succeeds("certificate add ./c 192.0.2.4");
    succeeds("certificate renew --days 30 ./c node1");
    succeeds("install --certificates --to ./node1 ./c/node1");

    assertThat(accepts("node2", "c/node4") && accepts("node2", "node1")).isTrue();
    assertThat(text("node1/member.key")).isNotEqualTo(key);
    assertThat(mode(Path.of("node1/member.key"))).isEqualTo("r--------");
    assertThat(text("c/node2/member.crt")).isEqualTo(others);
    assertThat(new MemberFolder(folder.resolve("node1")).certificate().getNotAfter().toInstant())
        .isBetween(
            Instant.now().plus(Duration.ofDays(29)), Instant.now().plus(Duration.ofDays(31)));
    for (var member : List.of("c/node2", "c/node4")) {
      var issued = new MemberFolder(folder.resolve(member)).certificate();
      assertThat(
              Duration.between(issued.getNotBefore().toInstant(), issued.getNotAfter().toInstant()))
          .as("Apple's limit")
          .isLessThan(Duration.ofDays(825));
    }
    changesNothing("install --force --certificates --to ./node1 ./c/node2", "this host is node1");
    changesNothing("install --dry-run --to ./node1 ./c/node1", "--dry-run cannot be used");
    changesNothing("certificate renew ./c node1 node9", "\"node9\" has no folder");
    changesNothing("certificate renew --days 0 ./c", "at least 1");
    changesNothing("certificate renew --days 4000 ./c", "the CA expires");
    changesNothing("certificate add ./c 203.0.113.1", "on the same host");
    changesNothing("certificate add ./none 192.0.2.5", "has no CA");
    changesNothing("certificate new-ca ./c/node1", "is a member's folder");
  }

  @Test
  void allMembersAcceptEachOtherAtEveryStepOfACaReplacement() throws IOException {
    init();
    installAll("--force");
    succeeds("install --force --to ./stale ./c/node1");
    changesNothing("certificate drop-old-ca ./c", "only one CA");

    for (var step : List.of("new-ca", "renew", "drop-old-ca")) {
      succeeds("certificate %s ./c".formatted(step));
      for (var node : NODES) {
        succeeds("install --certificates --to ./%s ./c/%1$s".formatted(node));
        NODES.forEach(a -> NODES.forEach(b -> assertThat(accepts(a, b)).as(step).isTrue()));
      }
      if (step.equals("new-ca")) {
        changesNothing("certificate new-ca ./c", "already being replaced");
        changesNothing("certificate drop-old-ca ./c", "node1, node2, node3");
      }
    }

    assertThat(accepts("node2", "stale")).isFalse();
    assertThat(folder.resolve("c/old-ca.key")).doesNotExist();
    changesNothing("install --certificates --to ./stale ./c/node1", "does not trust the CA");
    changesNothing("install --certificates --to ./stale ./c/node1", "does not include the CA");
  }

  @Test
  void aClusterThatInitDidNotWriteCanGetCertificates() {
    succeeds("certificate new-ca ./c");
    succeeds("certificate add ./c db1.example.com");

    assertThat(succeeds("install --certificates --to ./etc ./c/db1")).contains("in cluster.tls");
    assertThat(accepts("c", "etc")).isTrue();
  }

  @Test
  void theSampleWithAllKeysHasTheDirectoriesAndRolesOfTheExample() {
    init();
    var sample = loaded(SampleConfiguration.text(new ThisHost("a", "192.0.2.1", "192.0.2.0/24")));
    var example = written("node1");

    assertThat(sample.cluster().dataDir()).isEqualTo(example.cluster().dataDir());
    assertThat(sample.restApi().authentication()).isPresent();
    assertThat(sample.postgresql().orElseThrow())
        .usingRecursiveComparison()
        .comparingOnlyFields("dataDir", "binDir", "superuser.username", "replication.username")
        .isEqualTo(example.postgresql().orElseThrow());
  }

  private boolean accepts(String receiver, String sender) {
    var trust = PemContext.trust(new MemberFolder(folder.resolve(receiver)).authorities());
    X509Certificate[] chain = {new MemberFolder(folder.resolve(sender)).certificate()};
    try {
      trust.checkClientTrusted(chain, "UNKNOWN");
      trust.checkServerTrusted(chain, "UNKNOWN");
      return true;
    } catch (CertificateException _) {
      return false;
    }
  }
}
