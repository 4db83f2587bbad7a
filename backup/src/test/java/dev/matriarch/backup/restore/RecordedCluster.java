package dev.matriarch.backup.restore;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.data.TargetRecovery;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.WalSwitch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A server that has filled a repository, with segments of 1 MB. It has committed the rows 1 to 6. A
 * second backup follows row 2, a DROP DATABASE row 3, and a promotion row 4.
 */
final class RecordedCluster implements AutoCloseable {
  static final String POINT = "it's \"$(exit)\" é";

  final Path folder;
  final TestHost host;
  final String afterFirstRow;
  final String beforeDrop;
  final String afterLastCommit;

  /** It has row 5. */
  final String segment;

  private final Path programs;

  RecordedCluster(Path folder, Path programs) throws Exception {
    this.folder = folder;
    this.programs = programs;
    host =
        member(
            "a",
            ", archive_mode: 'on', archive_command: 'pgbackrest --stanza=main archive-push %p'");
    Files.writeString(
        folder.resolve("conf"),
        """
        [global]
        repo1-path=%s/repo
        log-level-file=off
        start-fast=y
        compress-level=1
        [main]
        pg1-path=%s
        pg1-port=%d
        """
            .formatted(folder, host.dataDir(), host.endpoint().port()));
    StepFailure.unless(host.postgres.initialise(host.dynamic(), RecordedCluster::lease, _ -> {}));
    pgBackRest("stanza-create");
    host.execute("CREATE TABLE t (n int)");
    host.execute("CREATE DATABASE \"copy (2) => /archive\"");
    pgBackRest("backup", "--type=full");
    createPoint();
    insert(1);
    afterFirstRow = createPoint();
    insert(2);
    pgBackRest("backup", "--type=diff");
    var second = Instant.now().getEpochSecond();
    TestHost.eventually(
        "the backup's last second ends", () -> Instant.now().getEpochSecond() > second);
    insert(3);
    beforeDrop = now();
    host.execute("DROP DATABASE \"copy (2) => /archive\"");
    insert(4);
    promote();
    new WalSwitch(host.postgres).run();
    segment = insert(5);
    new WalSwitch(host.postgres).run();
    insert(6);
    afterLastCommit = now();
    var last = host.query("SELECT pg_walfile_name(pg_switch_wal())");
    TestHost.eventually(
        "the archiver", () -> host.answers("SELECT last_archived_wal FROM pg_stat_archiver", last));
    StepFailure.unless(host.postgres.stop(true));
  }

  TestHost member(String name, String parameters) throws IOException {
    return new TestHost(
        name,
        Files.createDirectory(folder.resolve(name)),
        parameters + ", autovacuum: 'off'",
        "initdb: [data-checksums, {wal-segsize: 1}]",
        "",
        programs);
  }

  /** That of a cluster without a leader, so that only the repository can show a hole. */
  NodeView view() {
    var base = Members.healthy().view();
    var identifier = ControlFile.read(host.dataDir()).orElseThrow().systemIdentifier();
    return new NodeView(
        "test",
        base.self(),
        base.detail(),
        false,
        Duration.ZERO,
        Optional.empty(),
        Optional.empty(),
        base.members(),
        base.unreachable(),
        base.configured(),
        base.record()
            .map(it -> it.withHistory(List.of()).withTimeline(2).withSystemIdentifier(identifier)),
        Optional.empty(),
        DynamicSettingsReader.read(Map.of("backup", Map.of("stanza", "main"))).settings(),
        Duration.ZERO,
        "",
        base.writePath(),
        base.failovers(),
        Optional.empty());
  }

  /** The file of a segment in the repository. */
  Path stored(String name) throws IOException {
    try (var files = Files.walk(folder.resolve("repo/archive"))) {
      return files.filter(it -> it.toString().contains(name + "-")).findFirst().orElseThrow();
    }
  }

  /** Returns the segment. */
  private String insert(int row) throws SQLException {
    return host.query(
        "INSERT INTO t VALUES (%d) RETURNING pg_walfile_name(pg_current_wal_insert_lsn())"
            .formatted(row));
  }

  private String createPoint() throws SQLException {
    return host.query("SELECT pg_create_restore_point($name$%s$name$)".formatted(POINT));
  }

  private String now() throws SQLException {
    return host.query("SELECT clock_timestamp()::text");
  }

  private void promote() throws Exception {
    StepFailure.unless(host.postgres.stop(false));
    var tools = host.postgres.resources().tools().found().orElseThrow();
    var recovery = new TreeMap<>(Map.of("restore_command", "false"));
    StepFailure.unless(
        new TargetRecovery(tools.binaries(), tools.user(), host.dataDir(), recovery).run());
    StepFailure.unless(
        host.postgres.startPrimary(
            host.dynamic(), StandbyNames.NONE, RecordedCluster::lease, _ -> {}));
  }

  private static long lease() {
    return HostClock.bootMillis() + 600_000;
  }

  private void pgBackRest(String... arguments) {
    var argv =
        Stream.concat(Stream.of("pgbackrest", "--stanza=main"), Stream.of(arguments)).toList();
    var login =
        Map.of(
            "PGHOST",
            "127.0.0.1",
            "PGPASSWORD",
            host.settings().superuser().password().orElseThrow());
    StepFailure.unless(
        new PgCommand(OsUser.of(host.dataDir()).switchTo(), argv, login)
            .runToSuccess(Duration.ofMinutes(3)));
  }

  @Override
  public void close() throws IOException {
    host.close();
  }
}
