package dev.matriarch.app.setup.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PgBackRestSupport;
import dev.matriarch.backup.repository.InstalledPgBackRest;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.backup.PgBackRestVersion;
import dev.matriarch.routing.address.AddressTrial;
import dev.matriarch.routing.pgbouncer.AuthQuery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Root's work on the files of a host in a temporary directory. No unit is changed. */
@EnabledIfSystemProperty(named = "user.name", matches = "root")
class HostSetupTest {
  private static final String INI = "etc/pgbouncer/pgbouncer.ini";
  private static final String OWN_INI = "etc/pgbouncer/matriarch.ini";
  private static final String POOLED = "pgbouncer: {socket: /run/postgresql/.s.PGSQL.6432}";

  @TempDir private Path root = Path.of("");

  @BeforeEach
  void installPackages() throws IOException {
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
    write("usr/bin/pgbackrest", "");
    write("usr/sbin/pgbouncer", "");
    write("etc/pgbackrest.conf", "[global]\nrepo1-path=/var/lib/pgbackrest\n\n#[main]\n");
    write(INI, "; packaged\n");
  }

  @AfterEach
  void forgetTheExamples() {
    System.clearProperty("matriarch.home");
  }

  private void write(String file, String text) {
    new PrivateFiles().put(root.resolve(file), text).write();
  }

  private AgentSettings settings(String dynamic) {
    var file =
        """
        scope: main
        name: a
        restapi: {listen: '127.0.0.1:8008', connect_address: '127.0.0.1:8008'}
        cluster: {members: {a: '127.0.0.1:7400'}, data_dir: %1$s/state}
        bootstrap: {dcs: {%2$s}}
        postgresql:
          listen: 127.0.0.1:5432
          connect_address: 127.0.0.1:5432
          data_dir: %1$s/volume/data
          wal_dir: %1$s/wal/pg_wal
          authentication:
            superuser: {username: postgres, password: a}
            replication: {username: replicator, password: b}
            pgbouncer: {username: lookup, password: c}
        """
            .formatted(root, dynamic);
    var result = SettingsLoader.parse(file);
    assertThat(result).isInstanceOf(SettingsResult.Loaded.class);
    return ((SettingsResult.Loaded) result).settings();
  }

  @Test
  void aPgBackRestThatCannotReadTheDataIsRefused() {
    var version = InstalledPgBackRest.version(Optional.empty()).orElseThrow();
    var settings = settings("backup: {stanza: main, repository: /backup}");
    var dynamic = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();

    assertThat(PgBackRestSupport.refusal(settings, dynamic, Optional.of(13))).isEmpty();
    assertThat(PgBackRestSupport.refusal(settings, dynamic, Optional.of(19)).isPresent())
        .isEqualTo(version.isBefore(new PgBackRestVersion(59, 2)));
  }

  private HostPlan install(String dynamic) {
    var settings = settings(dynamic);
    var setup = new HostSetup(new HostPlan(root), settings);
    setup.prepareDataDirectory();
    setup.prepareServices(
        DynamicSettingsReader.read(settings.bootstrap().dcs()).settings(), false, "", false);
    new BackupSetup(setup.plan(), settings)
        .prepareKey(Optional.empty(), Files.exists(root.resolve("etc/matriarch/backup-key.conf")));
    setup.plan().changeFiles();
    return setup.plan();
  }

  @Test
  void theWalDiskIsGivenToPostgresUnlessItIsInUse() throws IOException {
    write("wal/other", "");
    assertThat(install("").obstacles().toString()).contains("the parent of the WAL directory");

    Files.delete(root.resolve("wal/other"));
    Files.createDirectory(root.resolve("wal/lost+found"));
    assertThat(install("").obstacles()).isEmpty();
    assertThat(Files.getOwner(root.resolve("wal")).getName()).isEqualTo("postgres");

    write("wal/pg_wal/000000010000000000000001", "");
    assertThat(install("").obstacles().toString()).contains("pg_wal is not empty");
  }

  @Test
  void theBackupKeyIsLinkedUnlessPgBackRestHasAPassphraseAlready() {
    var link = root.resolve("etc/pgbackrest/conf.d/matriarch-backup-key.conf");
    write("etc/matriarch/backup-key.conf", "key");
    write("etc/pgbackrest/conf.d/own.conf", "[global]\nrepo1-cipher-pass=own\n");
    assertThat(install("").obstacles().toString()).contains("own.conf has your own encryption");
    assertThat(link).doesNotExist();

    write("etc/pgbackrest/conf.d/own.conf", "");
    assertThat(install("").obstacles()).isEmpty();
    assertThat(link).hasContent("key");
  }

  @Test
  void pgBouncerIsSetUpOnceAndThenOnlyItsPortChanges() {
    var first = install("pgbouncer: {socket: /run/postgresql/.s.PGSQL.6432}");
    assertThat(first.obstacles()).isEmpty();
    assertThat(first.repairs()).as("nothing was broken on a new host").isEmpty();
    write(INI, "; edited\n" + PrivateFiles.read(root.resolve(INI)));
    install("pgbouncer: {socket: /run/postgresql/.s.PGSQL.6433}");
    install("pgbouncer: {socket: /run/postgresql/.s.PGSQL.6433}");

    assertThat(root.resolve(INI))
        .content()
        .contains(
            "; edited",
            "listen_port = 6433\n",
            "%include " + root + "/state/pgbouncer-logins.ini\n");
    assertThat(root.resolve(INI + ".~1~")).hasContent("; packaged");
    assertThat(root.resolve(INI + ".~3~")).doesNotExist();
    assertThat(root.resolve("etc/systemd/system/pgbouncer.service.d/matriarch-restart.conf"))
        .content()
        .contains("Restart=on-failure");
    assertThat(root.resolve("state/pgbouncer.ini")).exists();
  }

  @Test
  void debiansConfigurationFilesStayUnchanged() {
    installDebiansUnit();

    assertThat(install(POOLED).obstacles()).isEmpty();
    write(INI, "; the next release's\n");
    write(OWN_INI, "; edited\n" + PrivateFiles.read(root.resolve(OWN_INI)));
    install(POOLED);

    assertThat(root.resolve(INI)).hasContent("; the next release's");
    assertThat(root.resolve(INI + ".~1~")).doesNotExist();
    assertThat(root.resolve(OWN_INI)).content().contains("; edited", "/state/pgbouncer.ini\n");
    assertThat(root.resolve("etc/systemd/system/pgbouncer.service.d/matriarch-file.conf"))
        .content()
        .endsWith("ExecStart=/usr/sbin/pgbouncer /" + OWN_INI + "\n");
  }

  @Test
  void anEarlierSetupStaysInPlaceAndIsRecoveredAfterDpkgHasReplacedIt() {
    install(POOLED);
    var edited = "; edited\n" + PrivateFiles.read(root.resolve(INI));
    write(INI, edited);
    installDebiansUnit();

    install(POOLED);
    assertThat(root.resolve(OWN_INI)).doesNotExist();
    write(INI + ".dpkg-old", edited);
    write(INI, "; the next release's\n");
    install(POOLED);

    assertThat(PgBouncerSetup.fileInUse(new HostPlan(root))).isEqualTo(root.resolve(OWN_INI));
    assertThat(root.resolve(OWN_INI)).hasContent(edited);
    assertThat(root.resolve(INI)).hasContent("; the next release's");
  }

  @Test
  void aServiceWithTheOperatorsCommandLineKeepsItsFile() {
    installDebiansUnit();
    write(
        "etc/systemd/system/pgbouncer.service.d/override.conf",
        "[Service]\nExecStart=\nExecStart=/opt/pgbouncer /etc/pgbouncer/pgbouncer.ini\n");

    install(POOLED);

    assertThat(root.resolve(OWN_INI)).doesNotExist();
    assertThat(root.resolve(INI)).content().contains("/state/pgbouncer.ini\n");
  }

  @Test
  void aPgBouncerThatServesTheOperatorsDatabasesIsLeftAlone() {
    installDebiansUnit();
    write("etc/systemd/system/multi-user.target.wants/pgbouncer.service", "");
    for (var own : List.of("shop = dbname=app", "%include /etc/pgbouncer/shop.ini")) {
      write(INI, "[databases]\r\n; ours\r\n\r\n" + own + "\r\n[pgbouncer]\r\n");

      var plan = install(POOLED);

      assertThat(plan.obstacles().toString()).contains("serves your own databases");
      assertThat(plan.changes()).noneMatch(it -> it.contains("pgbouncer"));
    }
    write(INI, "[databases]\n;shop = dbname=app\n\n[pgbouncer]\nlisten_port = 6432\n");
    assertThat(install(POOLED).obstacles()).isEmpty();
  }

  private void installDebiansUnit() {
    write(
        "usr/lib/systemd/system/pgbouncer.service",
        "[Service]\nExecStart=/usr/sbin/pgbouncer /etc/pgbouncer/pgbouncer.ini\n");
  }

  @Test
  void theClustersVersionMustBeInstalledWhateverTheHostHas() {
    var setup = new HostSetup(new HostPlan(root), settings(""));
    var installed = (PgBinaries.Search.Found) PgBinaries.find(Optional.empty(), Optional.empty());
    var major = installed.binaries().version().major();
    write("volume/data/PG_VERSION", major + "\n");

    assertThat(setup.refusal(Optional.of(major), Optional.empty())).isEmpty();
    assertThat(setup.refusal(Optional.of(major + 1), Optional.empty()).orElseThrow())
        .contains("Install the package postgresql-" + (major + 1));
  }

  @Test
  void anUnsafeAuthQueryIsRepairedWithoutAConfirmation() {
    var dynamic = "pgbouncer: {socket: [/a/.s.PGSQL.6432, /b/.s.PGSQL.6432]}";
    var query =
        "SELECT rolname, CASE WHEN rolvaliduntil < pg_catalog.now() THEN NULL ELSE rolpassword END"
            + " FROM pg_authid WHERE rolname = $1";
    var before =
        "; edited\nauth_query=%s\n%%include %s/state/pgbouncer.ini\n".formatted(query, root);
    install("");
    write(INI, before);

    var plan = install(dynamic);

    assertThat(plan.changes()).isEmpty();
    assertThat(plan.repairs()).hasSize(1);
    assertThat(root.resolve(INI)).content().contains("; edited\n", query, "IS NOT NULL\n%include");
    assertThat(root.resolve(INI + ".~1~")).hasContent(before);
    assertThat(install(dynamic).repairs()).isEmpty();
  }

  @Test
  void anEarlierFileGainsTheLoginSettingsUnlessItsQueryWasEdited() {
    var dynamic = "pgbouncer: {socket: [/a/.s.PGSQL.6432, /b/.s.PGSQL.6432]}";
    var before =
        "[pgbouncer]\r\nauth_type = scram-sha-256\r\nauth_user = lookup\r\nauth_query = %s\r\n[users]\r\napp = pool_mode=session\r\n%%include %s/state/pgbouncer.ini"
            .formatted(AuthQuery.ON_CATALOG, root);
    install("");
    write(INI, before.replace("rolcanlogin", "rolcanlogin AND rolname <> 'barred'"));
    assertThat(install(dynamic).repairs()).isEmpty();

    write(INI, before);
    assertThat(install(dynamic).changes()).isEmpty();
    assertThat(root.resolve(INI)).content().contains("/state/pgbouncer-logins.ini\n[users]");
    assertThat(root.resolve("state/pgbouncer-logins.ini")).exists();
    assertThat(install(dynamic).repairs()).isEmpty();
  }

  @Test
  void aSecureClustersPgBackRestFileIsOnlyForPostgresAndStaysSo() throws IOException {
    var backup = "backup: {stanza: a, repository: /b}";
    var file = root.resolve("etc/pgbackrest/pgbackrest.conf");
    install(backup);
    var agents = Files.readSymbolicLink(file);

    var plan = install(backup + ", security: {pgbouncer_hba: true}");
    assertThat(plan.repairs()).hasSize(1);
    assertThat(plan.changes()).allMatch(it -> it.contains(".timer"));
    assertThat(install(backup).repairs()).isEmpty();

    var link = Files.readSymbolicLink(file);
    assertThat(Files.readSymbolicLink(link)).isEqualTo(agents);
    assertThat(Files.getOwner(link, LinkOption.NOFOLLOW_LINKS).getName()).isEqualTo("postgres");
    assertThat(Files.getAttribute(link.resolveSibling(""), "unix:mode")).isEqualTo(041757);
  }

  @Test
  void rootWritesNothingThroughALinkThatPostgresCanChange() throws IOException {
    install("");
    var own = Files.createDirectory(root.resolve("own"));
    var link = Files.createSymbolicLink(root.resolve("volume/link"), own);
    var plan = new HostPlan(root);
    plan.giveToPostgres(link.resolve("directory"));

    assertThatThrownBy(plan::changeFiles).hasMessageContaining("Use the real path");
    assertThatThrownBy(() -> write("volume/link/file", ""))
        .hasMessageContaining("Use the real path");
    assertThat(own).isEmptyDirectory();
  }

  @Test
  void rootNeverCreatesTheRepository() {
    var backup = "backup: {stanza: a, repository: %s/backup}".formatted(root);

    assertThat(install(backup).obstacles().toString())
        .contains("cannot write to the backup repository");
    assertThat(root.resolve("backup")).doesNotExist();
    assertThat(root.resolve("etc/pgbackrest/pgbackrest.conf")).isSymbolicLink();
    assertThat(install(backup).changes()).allMatch(it -> it.contains(".timer"));
    assertThat(install("backup: {stanza: a, repository: 's3://abc'}").obstacles().toString())
        .contains("--s3-key-file");
  }

  @Test
  void theOperatorsFilesAreLeftAlone() throws IOException {
    write("etc/pgbackrest.conf", "[global]\nrepo1-path=/own\n");
    write("volume/other", "");

    assertThat(install("backup: {stanza: a, repository: /b}").obstacles().toString())
        .contains("your own settings", "Change its owner");
    assertThat(root.resolve("etc/pgbackrest")).doesNotExist();
    assertThat(Files.getOwner(root.resolve("volume")).getName()).isEqualTo("root");
  }

  @Test
  void anUnusedKeeperIsDisabledUnlessThereIsAnotherAgent() {
    write("etc/systemd/system/multi-user.target.wants/matriarch-address@192.0.2.9.service", "");
    assertThat(install("").changes().toString()).contains("192.0.2.9.service will be stopped");

    write("etc/matriarch/second.yml", "");
    assertThat(install("").changes()).isEmpty();
  }

  @Test
  void onlyAnUnusedAddressOfALocalSubnetGetsAKeeper() {
    var local = "192.0.2.0/24 dev eth0 proto kernel";

    assertThat(AddressTrial.problem(local, "", "")).isEmpty();
    assertThat(AddressTrial.problem(local, "", "valid_lft 2sec preferred_lft 0sec")).isEmpty();
    assertThat(AddressTrial.problem(local, "", "preferred_lft forever"))
        .contains("belongs to this host");
    assertThat(AddressTrial.problem(local, "default dev eth0", "")).contains("is a gateway");
    assertThat(AddressTrial.problem("default via 192.0.2.1 dev eth0", "", "")).isPresent();
  }
}
