package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.app.tls.Credentials;
import dev.matriarch.app.tls.PublicCredentials;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChecksTest {
  @TempDir private Path folder = Path.of("");

  private static List<String> texts(List<Finding> findings, Status status) {
    return findings.stream().filter(it -> it.status() == status).map(Finding::text).toList();
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(folder.resolve(file).resolveSibling(""));
    Files.writeString(folder.resolve(file), text);
  }

  private PostgresSettings postgres() throws IOException {
    write(
        "node.yml",
        """
        {scope: main, name: a, restapi: {listen: 127.0.0.1}, cluster: {members: {a: 127.0.0.1}},
         postgresql: {listen: '127.0.0.1:5432', data_dir: /srv/data,
           authentication: {superuser: {password: s}, replication: {username: r, password: r}}}}
        """);
    var source = new ConfigurationSource(Optional.of(folder.resolve("node.yml")), Map.of());
    return ((SettingsResult.Loaded) SettingsLoader.load(source))
        .settings()
        .postgresql()
        .orElseThrow();
  }

  @Test
  void filesThatPostgresCannotUseAreNamedAlsoInALinkedDirectory() throws IOException {
    write("data/PG_VERSION", "17");
    write("data/client.key", "");
    write("data/base/stray", "");
    write("wal/notes", "");
    write("wal/lost+found/1", "");
    Files.createSymbolicLink(folder.resolve("data/pg_wal"), folder.resolve("wal"));
    try (var all = Files.walk(folder)) {
      for (var path : all.toList()) {
        var mode =
            switch (String.valueOf(path.getFileName())) {
              case "client.key", "stray" -> "r--r--r--";
              case "notes" -> "---------";
              case "lost+found" -> "r-x------";
              default -> "rwxrwxrwx";
            };
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
      }
    }
    Files.createSymbolicLink(folder.resolve("data/server.crt"), Path.of("../server.crt"));

    assertThat(
            texts(
                DirectoryChecks.inaccessible(folder.resolve("data"), AgentUser.OWN),
                Status.WARNING))
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).contains("cannot write to %s/data/base/stray".formatted(folder)),
            it -> assertThat(it).contains("data/server.crt is a symbolic link"),
            it -> assertThat(it).contains("cannot read %s/data/pg_wal/notes".formatted(folder)));
  }

  @Test
  void aTablespaceInsideTheDataDirectoryIsReported() throws IOException {
    write("data/fast/PG_17_202406281/5/16401", "");
    var links = Files.createDirectory(folder.resolve("data/pg_tblspc"));
    Files.createSymbolicLink(links.resolve("16400"), folder.resolve("data/fast"));

    assertThat(texts(DirectoryChecks.layout(folder.resolve("data"), AgentUser.OWN), Status.WARNING))
        .satisfiesExactly(it -> assertThat(it).contains("data/fast is inside the data directory"));
  }

  @Test
  void whatARestoreWouldRefuseIsNoted() throws IOException {
    write("wal/notes", "");
    Files.createDirectories(folder.resolve("data/pg_tblspc"));
    Files.createSymbolicLink(folder.resolve("data/pg_wal"), folder.resolve("wal"));

    assertThat(texts(DirectoryChecks.layout(folder.resolve("data"), AgentUser.OWN), Status.NOTE))
        .satisfiesExactly(it -> assertThat(it).contains("a restore or upgrade", "cluster: notes."));
  }

  @Test
  void theCopyOfARestoreIsNotCalledOldData() throws IOException {
    write("data.20270314T020000.restore/PG_VERSION", "17");
    write("data.20270314T030000.replaced/PG_VERSION", "17");

    assertThat(DirectoryChecks.movedAside(folder.resolve("data")))
        .map(Finding::toString)
        .satisfiesExactly(
            it -> assertThat(it).contains("matriarch restore --abort").doesNotContain("old data"),
            it -> assertThat(it).contains("old data directory"));
  }

  @Test
  void aUnitOfTheRpmsIsAnErrorIfItStartsAtBootOnTheSamePortOrData() throws IOException {
    var checks = new ServiceChecks(folder);
    write(
        "systemd/system/multi-user.target.wants/postgresql-17.service",
        "[Service]\nEnvironment=PGDATA=%s/data/\n# Environment=PGDATA=/srv/data\n"
            .formatted(folder));
    assertThat(checks.run(postgres())).map(Finding::status).containsExactly(Status.OK);

    write("data/postgresql.conf", "#port = 1\n");
    assertThat(texts(checks.run(postgres()), Status.ERROR))
        .containsExactly("postgresql-17.service starts another PostgreSQL on port 5432 at boot");

    write("data/postgresql.auto.conf", "port = '5433'\n");
    assertThat(checks.run(postgres())).map(Finding::status).containsExactly(Status.OK);

    write(
        "systemd/system/postgresql-17.service.d/override.conf",
        "[Service]\nEnvironment=\"A=b\" \"PGDATA=/srv/data\"\n");
    assertThat(texts(checks.run(postgres()), Status.ERROR))
        .singleElement()
        .asString()
        .contains("second primary");
  }

  @Test
  void aBackupTimerIsReportedIfItIsEnabledButStopped() {
    var units =
        """
        Id=matriarch-backup-diff.timer
        ActiveState=active
        UnitFileState=enabled

        Id=matriarch-backup-full.timer
        ActiveState=inactive
        UnitFileState=enabled

        Id=matriarch-backup-test.timer
        ActiveState=inactive
        UnitFileState=masked
        """;

    assertThat(ServiceChecks.stoppedTimers(units).map(Finding::hint))
        .contains("Run `systemctl start matriarch-backup-full.timer`.");
    assertThat(ServiceChecks.stoppedTimers("")).isEmpty();
  }

  @Test
  void debiansBackupUnitsAreReportedOnceTheirClusterIsGone() throws IOException {
    var checks = new ServiceChecks(folder);
    var wants = "systemd/system/postgresql@15-main.service.wants/";
    write(wants + "pg_dump@15-main.timer", "");
    write(wants + "pg_receivewal@15-main.service", "");
    write("postgresql/15/main/postgresql.conf", "");
    assertThat(checks.run(postgres())).map(Finding::status).containsExactly(Status.OK);

    Files.delete(folder.resolve("postgresql/15/main/postgresql.conf"));
    assertThat(texts(checks.run(postgres()), Status.WARNING))
        .singleElement()
        .asString()
        .endsWith(": pg_dump@15-main.timer pg_receivewal@15-main.service");
  }

  @Test
  void theHintForAFileThatCannotBeReadIsAboutItsPermissions() throws IOException {
    write("node.yml", "{cluster: {tls: {certfile: /gone, keyfile: /gone, cafile: /gone}}}");
    var source = new ConfigurationSource(Optional.of(folder.resolve("node.yml")), Map.of());

    assertThat(ConfigurationFindings.of(source))
        .anyMatch(it -> it.text().contains("/gone"))
        .allSatisfy(
            it -> assertThat(it.hint()).contains(it.text().contains("/gone") ? "chown" : "Edit"));
  }

  @Test
  void aDebianClusterIsAnErrorIfItStartsAtBootOnTheSamePortOrData() throws IOException {
    var checks = new ServiceChecks(folder);
    write("postgresql/15/main/postgresql.conf", "#port = 1\nport = 5432 # comment\n");
    write("postgresql/15/same/postgresql.conf", "port=5433\ndata_directory = '/srv/data/'\n");
    write("postgresql/15/other/postgresql.conf", "port = 5434\n");
    assertThat(checks.run(postgres())).map(Finding::status).containsExactly(Status.OK);

    write("systemd/system/multi-user.target.wants/postgresql.service", "");
    assertThat(texts(checks.run(postgres()), Status.ERROR))
        .satisfiesExactly(
            it -> assertThat(it).contains("postgresql@15-main", "port 5432"),
            it -> assertThat(it).contains("postgresql@15-same", "second primary"));

    write("postgresql/15/main/start.conf", "# auto\nmanual\n");
    write("postgresql/15/same/start.conf", "manual\n");
    assertThat(checks.run(postgres())).map(Finding::status).containsExactly(Status.OK);

    write("systemd/system/multi-user.target.wants/postgresql@15-same.service", "");
    write("systemd/system/multi-user.target.wants/patroni.service", "");
    assertThat(checks.run(postgres()))
        .map(Finding::status)
        .containsExactly(Status.ERROR, Status.WARNING);
  }

  @Test
  void archiveCommandsNeedTheirProgramAndAreNotRun() {
    var checks = new ArchiveChecks(AgentUser.OWN);
    var mark = folder.resolve("ran");

    assertThat(checks.configured(Map.of("archive_mode", "on", "archive_command", "touch " + mark)))
        .isEmpty();
    assertThat(checks.configured(Map.of("archive_mode", "on", "archive_command", "A=1 x %p")))
        .isEmpty();
    assertThat(checks.configured(Map.of("archive_mode", "on", "archive_library", "x"))).isEmpty();
    assertThat(mark).doesNotExist();
    assertThat(
            texts(
                checks.configured(
                    Map.of(
                        "archive_mode",
                        "on",
                        "restore_command",
                        "trap 'exit 1' USR1; trap 'exit $(($?>0))' EXIT; case %f in *.history) exit"
                            + " 1;; esac; no-such-program %f %p")),
                Status.ERROR))
        .satisfiesExactly(
            it -> assertThat(it).contains("archive_command is empty"),
            it -> assertThat(it).contains("restore_command runs no-such-program"));
  }

  @Test
  void aClosedPortIsAnErrorOnlyIfItsServiceIsRunning() throws IOException {
    Endpoint address;
    try (var open = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = new Endpoint("127.0.0.1", open.getLocalPort());
    }
    var peers =
        Stream.of(Peer.State.RUNNING, Peer.State.NOT_RUNNING)
            .map(it -> new Peer(it.name(), Peer.Service.POSTGRESQL, address, it))
            .toList();

    assertThat(PortChecks.outgoing(peers))
        .map(Finding::status)
        .containsExactly(Status.ERROR, Status.UNKNOWN);
  }

  @Test
  void aCertificateFromANewCaIsAnErrorUntilEveryMemberTrustsThatCa() throws Exception {
    var old = Authority.root(folder, "old");
    var next = Authority.root(folder, "next");
    write("both", Files.readString(old.certificate()) + Files.readString(next.certificate()));
    var a = old.member("a");
    var b = report("15.4", next.member("b"), folder.resolve("both"));

    assertThat(
            texts(
                ClusterChecks.compare(Map.of("a", report("15.4", a, a.caFile()), "b", b)),
                Status.ERROR))
        .singleElement()
        .asString()
        .contains("cluster.tls of a rejects the certificate of b");
    var trusting = report("15.4", a, folder.resolve("both"));
    assertThat(ClusterChecks.compare(Map.of("a", trusting, "b", b)))
        .map(Finding::status)
        .containsExactly(Status.OK);
    var plain =
        new HostReport(
            List.of(),
            Optional.of("16.1"),
            Optional.of(new HostReport.Tls(false, Optional.empty())),
            Map.of());
    assertThat(texts(ClusterChecks.compare(Map.of("a", plain, "b", b)), Status.ERROR))
        .containsExactly(
            "cluster.tls is configured on b only",
            "the major versions of PostgreSQL differ: a 16.1, b 15.4");
  }

  private static HostReport report(String version, ClusterSettings.Tls own, Path caFile) {
    var files = new ClusterSettings.Tls(own.certFile(), own.keyFile(), caFile, List.of());
    var read = ((Credentials.Usable) Credentials.read(files)).credentials().withoutKey();
    var sent = PublicCredentials.parse(new ObjectMapper().valueToTree(read.json()));
    return new HostReport(
        List.of(),
        Optional.of(version),
        Optional.of(new HostReport.Tls(true, Optional.of(sent))),
        Map.of());
  }

  @Test
  void aFindingStaysOnOneLineWithoutControlCharacters() {
    assertThat(Check.LOGINS.error("a\n\tb\033[2J", "").text()).isEqualTo("a b [2J");
  }

  private static HostReport configured(String more, String hba) {
    var yaml =
        """
        {scope: main, name: a, restapi: {listen: 127.0.0.1}, cluster: {members: {a: 127.0.0.1}}, %s
         postgresql: {listen: '*:5432', connect_address: '127.0.0.1:5432', data_dir: /srv/data, pg_hba: [%s],
           authentication: {superuser: {password: s}, replication: {username: r, password: r}}}}
        """
            .formatted(more, hba);
    var settings = ((SettingsResult.Loaded) SettingsLoader.parse(yaml)).settings();
    return new HostReport(
        List.of(),
        Optional.empty(),
        Optional.empty(),
        SharedSettings.of(settings, DynamicSettingsReader.read(Map.of()).settings()));
  }

  @Test
  void aReplacedHostThatLacksLaterSettingsIsReported() {
    var pooler = "pgbouncer: {socket: /run/.s.PGSQL.6432},";
    var hba = "host all all all md5";
    var reports = new TreeMap<String, HostReport>();
    reports.put("a", configured("virtual_ip: 10.0.0.9, " + pooler, hba));
    reports.put("far", configured("site: far, " + pooler, hba));
    reports.put("reader", configured("tags: {nofailover: true},", ""));
    reports.put("older", HostReport.of(List.of()));
    assertThat(ClusterChecks.compare(reports)).map(Finding::status).containsExactly(Status.OK);

    reports.put("b", configured("", hba + ", local all all peer"));
    assertThat(texts(ClusterChecks.compare(reports), Status.WARNING))
        .containsExactly(
            "pgbouncer.databases differs between the members: * (a, far); not set (b)",
            "virtual_ip differs between the members: 10.0.0.9 (a); not set (b)");
    assertThat(texts(ClusterChecks.compare(reports), Status.NOTE))
        .singleElement()
        .asString()
        .contains("pg_hba differs");
  }
}
