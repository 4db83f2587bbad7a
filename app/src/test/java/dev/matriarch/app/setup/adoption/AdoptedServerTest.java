package dev.matriarch.app.setup.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.matriarch.app.generate.Dsn;
import dev.matriarch.app.generate.ServerConfiguration;
import dev.matriarch.app.generate.ThisHost;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.cluster.NewCluster;
import dev.matriarch.app.setup.cluster.NewPgBouncer;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PostgresShell;
import dev.matriarch.app.setup.install.MemberInstall;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.conf.AdoptedConf;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine;

/** A real server with Debian's layout. Only its own member has an address of this host. */
@Tag("postgres")
@Timeout(300)
final class AdoptedServerTest {
  private static final List<Member> MEMBERS =
      List.of(new Member("one", "127.0.0.1", false), new Member("two", "192.0.2.2", false));

  @TempDir private Path folder = Path.of("");
  private final int port = FreePorts.next();
  private final HostPlan plan = new HostPlan(Path.of("/"));
  private final Path bin =
      ((PgBinaries.Search.Found)
              PgBinaries.find(
                  Optional.ofNullable(System.getProperty("tests.postgresql"))
                      .filter(it -> !it.isBlank())
                      .map(Path::of),
                  Optional.empty()))
          .binaries()
          .directory();

  @BeforeEach
  void startServer() {
    assumeThat(RootAccess.isRoot()).isTrue();
    HostPlan.require(List.of("chown", "postgres", folder.toString()));
    shell(
        """
        initdb --no-sync --locale=C -E UTF8 data; rm data/pg_*.conf data/postgresql.conf
        mkdir -p etc/15/main/conf.d space; cd etc/15/main
        cat >postgresql.conf <<END
        data_directory = '$1/data'
        unix_socket_directories = '$1'
        listen_addresses = '127.0.0.1'
        port = $3
        fsync = off
        timezone = 'Asia/Tokyo'
        datestyle = 'German, DMY'
        search_path = ''
        wal_level = minimal
        max_wal_senders = 0
        tcp_keepalives_idle = 77
        archive_command = 'cp %p /old'
        include_dir 'conf.d'
        END
        echo "app.motto = 'it''s: #1'" >conf.d/app.conf
        echo "work_mem = '7MB'" >>"$1/data/postgresql.auto.conf"
        printf 'app, "a  #b"\\r\\nother # gr\\374n' >users
        printf 'local all all peer\\nhost all postgres 127.0.0.1/32 md5\\nhost all @users 10.1.0.0/16 md5\\nhost all all all reject' >pg_hba.conf
        echo 'staff root app' >pg_ident.conf
        pg_ctl start -D . -l "$1/log"
        """);
  }

  @AfterEach
  void stopServer() {
    for (var data : List.of("standby", "data")) {
      if (Files.exists(folder.resolve(data, "postmaster.pid"))) {
        shell("pg_ctl stop -m immediate -D " + data);
      }
    }
  }

  @Test
  void aSynchronousStandbyOnAMembersHostIsRefusedAndMayBeReleasedAfterInit() {
    shell(
        """
        printf '%s\\n' 'wal_level = replica' 'max_wal_senders = 10' "synchronous_standby_names = '*'" >etc/15/main/conf.d/app.conf
        sed -i '1i host replication all 127.0.0.1/32 trust' etc/15/main/pg_hba.conf
        pg_ctl stop -D data; pg_ctl start -D etc/15/main -l log
        pg_basebackup -h 127.0.0.1 -p $3 -D standby -R -c fast --no-sync
        echo "listen_addresses = ''" >standby/postgresql.conf; cp etc/15/main/pg_*.conf etc/15/main/users standby
        pg_ctl start -D standby -l standby.log -o "-k $1/standby"
        psql -X -h $1 -p $3 -c 'CREATE ROLE confirmed'
        """);
    var source = new Member("one", "127.0.0.2", false);
    var members = List.of(source, new Member("two", "localhost", false));
    var options = CommandLine.populateCommand(new ClusterOptions());
    assertThatThrownBy(() -> new Adoption(AdoptableServer.of(login("")), source, members, options))
        .hasMessageContainingAll("standby at 127.0.0.1", "synchronous_standby_names = ''");

    var adoption = adoption();
    var settings = settings(adoption, MEMBERS.getFirst());
    var file = file(adoption, settings);
    shell(
        """
        sed -i /synchronous/d etc/15/main/conf.d/app.conf
        pg_ctl stop -D data; pg_ctl start -D etc/15/main -l log
        """);
    assertThat(file.prepare(plan, settings, () -> false)).isPresent();
  }

  @Test
  void theFileOfAnEarlierVersionIsAccepted() {
    var adoption = adoption();
    var settings = settings(adoption, MEMBERS.getFirst());
    var file = file(adoption, settings);
    shell("grep -q '\"replaced\"' adoption.json; sed -i '/\"replaced\"/d' adoption.json");

    assertThat(AdoptionFile.in(new MemberFolder(folder), settings)).contains(file);
  }

  @Test
  void whatInstallWouldRefuseIsKnownWhenInitHasWrittenTheFolder() {
    shell("chmod a-w etc/15/main");
    var options = CommandLine.populateCommand(new ClusterOptions());
    var adoption = adoption();
    var written = new ClusterDirectory(folder.resolve("main"));
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
    try {
      var alone = List.of(MEMBERS.getFirst());
      written.create(new NewCluster("main", alone, List.of(), options, adoption), alone, options);

      assertThat(
              MemberInstall.refusal(written.folder(adoption.adopted().orElseThrow())).orElseThrow())
          .contains("cannot write to " + folder.resolve("etc/15/main"));
    } finally {
      System.clearProperty("matriarch.home");
    }
  }

  @Test
  void allMembersGetTheServersWalDirectory() {
    assertThat(settings(adoption(), MEMBERS.getLast()).postgresql().orElseThrow().walDir())
        .isEmpty();
    shell(
        """
        pg_ctl stop -D data; mv data/pg_wal wal; ln -s ../wal data/pg_wal
        pg_ctl start -D etc/15/main -l "$1/log"
        """);

    var adoption = adoption();

    for (var member : MEMBERS) {
      assertThat(settings(adoption, member).postgresql().orElseThrow().walDir())
          .contains(folder.resolve("wal"));
    }
  }

  @Test
  void aWalDirectoryThatIsAMountPointBecomesASubdirectory() {
    var disk = folder.resolve("wal").toString();
    HostPlan.require(List.of("mkdir", disk));
    assumeThat(HostPlan.ask("mount", "-t", "tmpfs", "wal", disk)).isPresent();
    try {
      shell(
          """
          pg_ctl stop -D data; mv data/pg_wal/* wal; rmdir data/pg_wal; ln -s "$1/wal" data/pg_wal
          mkdir wal/lost+found; pg_ctl start -D etc/15/main -l "$1/log"
          """);

      var adoption = adoption();

      assertThat(adoption.summary()).contains("move the WAL of one into a subdirectory");
      assertThat(settings(adoption, MEMBERS.getLast()).postgresql().orElseThrow().walDir())
          .contains(folder.resolve("wal/pg_wal"));
    } finally {
      stopServer();
      HostPlan.require(List.of("umount", "--lazy", disk));
    }
  }

  @Test
  void theClusterGetsTheServersSettingsAndTheHandoverChangesNone() {
    var login = login("");
    login.value(
        "CREATE ROLE replicator; ALTER ROLE postgres SET work_mem = '9MB'; ALTER ROLE postgres"
            + " PASSWORD 'a b'");
    var before = AdoptableServer.of(login);
    var adoption = adoption("--secure", "--strict", "--backup=/backup");
    var settings = settings(adoption, MEMBERS.getFirst());
    var dynamic = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();
    var postgres = settings.postgresql().orElseThrow();

    assertThat(EffectiveParameters.of(dynamic, postgres, "main"))
        .containsAllEntriesOf(
            Map.of(
                "timezone",
                "Asia/Tokyo",
                "datestyle",
                "German, DMY",
                "search_path",
                "",
                "work_mem",
                "7MB",
                "app.motto",
                "it's: #1",
                "tcp_keepalives_idle",
                "77",
                "wal_level",
                "replica",
                "max_wal_senders",
                "10",
                "port",
                "" + port))
        .doesNotContainValue("cp %p /old");
    assertThat(dynamic.pgHba())
        .containsExactly(
            "host replication matriarch_replicator samenet md5",
            "local all all peer",
            "host all postgres 127.0.0.1/32 md5",
            "hostssl all app,\"a  #b\",other 10.1.0.0/16 md5",
            "hostssl all all 10.2.0.0/16 md5",
            "host all all all reject");
    assertThat(settings.bootstrap().dcs())
        .containsEntry("synchronous_mode_strict", "after_first_standby");
    assertThat(postgres.superuser().password()).isEmpty();
    assertThat(postgres.replication().username()).isEqualTo("matriarch_replicator");
    assertThat(adoption.summary())
        .contains("Not carried over: archive_command", "Not carried over: wal_level");
    assertThat(login("password=unused").password()).isEmpty();
    assertThat(login("host=127.0.0.1 password='a b'").password()).contains("a b");
    assertThat(
            ServerConfiguration.text(
                new ThisHost("one", "192.0.2.1", "192.0.2.0/24"),
                "host=127.0.0.1 user=postgres port=" + port,
                Map.of(),
                () -> "a b"))
        .contains("timezone: Asia/Tokyo", "datestyle: German, DMY", "config_dir: " + folder);

    var main = folder.resolve("etc/15/main/postgresql.conf");
    var original = HostPlan.textOf(main);
    var file = file(adoption, settings);
    for (var attempt = 0; attempt < 2; attempt++) {
      file.prepare(plan, settings, () -> false).orElseThrow().moveConfiguration();
      login.value("SELECT pg_reload_conf()");
    }
    assertThat(plan.changes())
        .anyMatch(it -> it.matches("one restart .* listen_addresses, .*wal_level.*"));
    assertThat(AdoptableServer.of(login)).isEqualTo(before);
    assertThat(Path.of(main + PostgresShell.ORIGINAL)).hasContent(original);
    assertThat(folder.resolve("data/postgresql.auto.conf")).isEmptyFile();
    assertThatThrownBy(this::adoption).hasMessageContaining("already manages");

    new AdoptedConf(folder.resolve("other")).retireStub(folder.resolve("etc"));
    assertThat(main).exists();
    new AdoptedConf(folder.resolve("data")).retireStub(folder.resolve("etc"));
    assertThat(main).doesNotExist();
    shell("pg_ctl stop -D data; pg_ctl start -D data -l log");
    assertThat(AdoptableServer.of(login).checksum(List.of())).isEqualTo(before.checksum(List.of()));
    assertThat(AdoptableServer.of(login).running().ident()).containsExactly("staff root app");
  }

  @Test
  void aWrongHostAChangedServerAndAStandbyAreRefused() {
    var login = login("");
    login.value("CREATE TABLESPACE space LOCATION '%s/space'".formatted(folder));
    login.value("CREATE DATABASE \"a b=c\"");
    login
        .in("a b=c")
        .value(
            "UPDATE pg_extension SET extname = 'rare'; UPDATE pg_database SET datctype = 'xx_XX'"
                + " WHERE datname = 'template0'");
    var adoption = adoption();
    var own = settings(adoption, MEMBERS.getFirst());
    var other = settings(adoption, MEMBERS.getLast());
    var file = file(adoption, own);

    assertThatThrownBy(() -> file.prepare(plan, other, () -> false))
        .hasMessageContaining("on its own host");
    assertThatThrownBy(() -> file.needs().prepare(plan, other.postgresql().orElseThrow()))
        .hasMessageContainingAll(
            "extensions: rare", "locales: xx_XX", "empty tablespace directories");
    shell("echo ' \nnew' >>etc/15/main/users; touch .s.PGSQL.1.lock");
    assertThatThrownBy(() -> file.prepare(plan, own, () -> false))
        .hasMessageContaining("have changed");
    assertThatThrownBy(() -> ServerLogin.onlySocket(List.of(folder), Optional.empty()))
        .hasMessageContaining("several");
    if (login.major() >= 16) {
      shell(
          """
          cd etc/15/main; mkdir more
          printf '%s\\n' 'local a \\' '@../users peer' >more/1.conf
          printf '%s\\n' '' 'include_if_exists none' 'include_dir more' >>pg_hba.conf
          """);
      assertThat(AdoptableServer.of(login).running().hba())
          .endsWith("host all all all reject", "local a app,\"a  #b\",other,new peer");
    }
    shell("echo 'wrok_mem = 1' >etc/15/main/conf.d/app.conf");
    assertThatThrownBy(this::adoption).hasMessageContaining("app.conf, line 1");
    shell(
        "echo 'wal_level = replica' >etc/15/main/conf.d/app.conf; for signal in none standby; do"
            + " pg_ctl stop -D data; touch data/$signal.signal; pg_ctl start -D etc/15/main -l log;"
            + " done");
    assertThatThrownBy(this::adoption).hasMessageContaining("it is a standby");
  }

  @Test
  void theClientsThatPgBouncerWillRefuseAreNamedAndItsRoleIsRenamedInItsLines() {
    login("").value("CREATE ROLE pgbouncer_lookup");
    shell(
        """
        sed -i -e '1a host all +staff 10.3.0.0/16 md5' -e '1a host all all samenet md5' \\
          -e '1a host all all 10.4.0.0/16 ldap ldapserver=directory ldapprefix=cn' etc/15/main/pg_hba.conf
        """);
    var adoption = adoption("--secure", "--pgbouncer");

    assertThat(adoption.summary())
        .contains("cannot evaluate +staff", "refuses the clients of", "10.4.0.0/16 ldap")
        .doesNotContain("samenet");
    assertThat(adoption("--secure").summary()).doesNotContain("+staff");
    var lines = NewPgBouncer.lookupHba("pgbouncer_lookup", MEMBERS, true).toList();
    assertThat(adoption.dynamic(lines).toString())
        .contains("all matriarch_pgbouncer_lookup,matriarch_pgbouncer_lookup_spare all reject");
  }

  @Test
  void aLineIsCarriedOverWithItsMeaningOrRefusedByName() {
    var login = login("");
    writeRules("host all anna,,bob, ,\"c\"\"d\",müller all ldap ldapserver=l ldapprefix=\"cn= #x");
    var carried = AdoptableServer.of(login).running().hba();
    assertThat(carried)
        .endsWith(
            "host all anna,bob,\"c\"\"d\",müller all ldap ldapserver=l ldapprefix=\"cn= #x\"");
    var rules = "SELECT * FROM pg_hba_file_rules";
    var original = login.rows(rules);
    writeRules(carried.getLast());
    assertThat(login.rows(rules)).isEqualTo(original);

    shell("printf 'host all m\\374ller 10.1.0.0/16 reject' >>etc/15/main/pg_hba.conf");
    assertThatThrownBy(this::adoption).hasMessageContainingAll("line 3 of", "not valid UTF-8");

    writeRules("");
    setPrefix("B\\374ro ");
    assertThatThrownBy(this::adoption)
        .hasMessageContainingAll("log_line_prefix", "not valid UTF-8");
    setPrefix("B\\303\\274ro ");
    assertThat(AdoptableServer.of(login).running().parameters())
        .containsEntry("log_line_prefix", "Büro ");
  }

  private void setPrefix(String escaped) {
    shell("printf \"log_line_prefix = '%s'\" >etc/15/main/conf.d/app.conf".formatted(escaped));
    shell("pg_ctl stop -D data; pg_ctl start -D etc/15/main -l log");
  }

  /** The host may have no other locale than C, so the server does not see this value. */
  @Test
  void aLogInAnotherLanguageGetsANote() {
    var server = AdoptableServer.of(login(""));
    var options = CommandLine.populateCommand(new ClusterOptions());

    for (var language : List.of("de_DE.UTF-8", "en_GB.UTF-8", "C.UTF-8")) {
      server.running().parameters().put("lc_messages", language);
      assertThat(
              new Adoption(server, MEMBERS.getFirst(), MEMBERS, options)
                  .summary()
                  .contains("lc_messages=C"))
          .as(language)
          .isEqualTo(language.startsWith("de"));
    }
  }

  private void writeRules(String last) {
    PostgresShell.replace(
        folder.resolve("etc/15/main/pg_hba.conf"), "local all all peer\n" + last + "\n");
  }

  private ServerLogin login(String words) {
    return ServerLogin.of(
        Dsn.of("host=%s port=%d %s".formatted(folder, port, words), Map.of()), Optional.of(bin));
  }

  private Adoption adoption(String... options) {
    return new Adoption(
        AdoptableServer.of(login("")),
        MEMBERS.getFirst(),
        MEMBERS,
        CommandLine.populateCommand(new ClusterOptions(), options));
  }

  private AgentSettings settings(Adoption adoption, Member member) {
    var yaml = new Yaml();
    Map<String, Object> base =
        yaml.load(
            """
            {scope: main, name: %s, restapi: {listen: 127.0.0.1}, cluster: {members: {%1$s: 127.0.0.1}},
             postgresql: {data_dir: %s/clone, authentication: {superuser: {password: s}, pgbouncer: {password: p}}}}
            """
                .formatted(member.name(), folder));
    base.put(
        "bootstrap",
        Map.of(
            "dcs",
            adoption.dynamic(
                List.of(
                    "local all all trust",
                    "hostssl all all 10.2.0.0/16 md5",
                    "host replication replicator samenet md5"))));
    var result = SettingsLoader.parse(yaml.dump(MergePatch.apply(base, adoption.local(member))));
    assertThat(result).isInstanceOf(SettingsResult.Loaded.class);
    return ((SettingsResult.Loaded) result).settings();
  }

  private AdoptionFile file(Adoption adoption, AgentSettings settings) {
    adoption
        .files(MEMBERS.getFirst())
        .forEach((name, text) -> PostgresShell.replace(folder.resolve(name), text));
    return AdoptionFile.in(new MemberFolder(folder), settings).orElseThrow();
  }

  private void shell(String script) {
    PostgresShell.run(
        "prepare the server",
        "set -e; cd $1; PATH=$2:$PATH\n" + script,
        "",
        List.of("" + folder, "" + bin, "" + port));
  }
}
