package dev.matriarch.multijvm.bench.backup;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Restores one large database, adds a member and fails over. The first two are also done with the
 * bare programs.
 */
public final class BackupBench {
  private static final String HISTORY = "00000002.history";
  private static final double MEGABYTE = 1 << 20;

  private static final String STANDBY_IS_CURRENT =
      """
      SELECT count(*) FROM pg_stat_replication
       WHERE state = 'streaming' AND pg_current_wal_lsn() - replay_lsn < 1024 * 1024\
      """;

  private final TestCluster hosts;
  private final BackupFigures figures;
  private final JvmNode primary;
  private final JvmNode newcomer;
  private final Path repository;

  /** The data directory of the bare programs. */
  private final Path bare;

  private BackupBench(TestCluster hosts, BackupFigures figures) {
    this.hosts = hosts;
    this.figures = figures;
    primary = hosts.node(1);
    newcomer = hosts.node(2);
    repository = hosts.directory("repository");
    bare = hosts.directory("bare").resolve("data");
  }

  /**
   * Needs free disk space of six times that size.
   *
   * @param set changes to the dynamic configuration
   */
  public static void run(int megabytes, Map<String, String> set, BackupFigures figures) {
    var settings = Mode.QUORUM.in(ClusterSettings.defaults()).with(set);
    try (var hosts = TestCluster.onVirtualNetwork("bench-backup", 3, settings, 1)) {
      hosts.expectLargeTable(megabytes);
      var bench = new BackupBench(hosts, figures);
      var target = bench.prepare(new Orders(megabytes));
      bench.restore(target);
      bench.addMember();
      bench.failOver();
    }
  }

  /** Returns a time after the updates. */
  private String prepare(Orders data) {
    figures.time("preparation: bootstrap", this::bootstrap);
    // No measurement needs the WAL of the load, whose compression would take minutes.
    primary.executeSlow("ALTER SYSTEM SET archive_command = 'true'", "SELECT pg_reload_conf()");
    figures.time("preparation: load", () -> data.create(primary));
    awaitArchive();
    primary.executeSlow("ALTER SYSTEM RESET archive_command", "SELECT pg_reload_conf()");
    figures.add(
        "data, MB", number("SELECT sum(pg_database_size(oid)) FROM pg_database") / MEGABYTE);
    figures.time("preparation: full backup", () -> primary.operate("backup", "--type", "full"));
    figures.add("repository, MB", megabytes(repository));

    var start = primary.query("SELECT pg_current_wal_lsn()").getFirst();
    data.update(primary);
    var target = primary.query("SELECT clock_timestamp()::text").getFirst();
    primary.execute("CREATE TABLE commits (n int)");
    figures.add(
        "WAL behind the backup, MB",
        number("SELECT pg_current_wal_lsn() - '%s'".formatted(start)) / MEGABYTE);
    figures.time("preparation: archiving", this::awaitArchive);
    primary.executeSlow("CHECKPOINT");
    return target;
  }

  private void bootstrap() {
    UncheckedFiles.write(
        hosts.directory("conf.d").resolve("own.conf"), "[global]\nlog-level-file=off\n");
    for (var node : hosts.nodes()) {
      environment(node).forEach(node::setEnvironment);
      node.edit(
          "  dcs:\n",
          "  dcs:\n    backup: {stanza: main, repository: %s, clone_from_repository: true}\n"
              .formatted(repository));
    }
    hosts.others(newcomer).forEach(JvmNode::start);
    await("the first backup", () -> Files.exists(repository.resolve("backup/main/latest")));
  }

  private Map<String, String> environment(JvmNode node) {
    return Map.of(
        "PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf",
        "PGBACKREST_CONFIG_INCLUDE_PATH", hosts.folder() + "/conf.d",
        "PGBACKREST_LOCK_PATH", node.folder() + "/locks");
  }

  private void awaitArchive() {
    primary.execute("SELECT pg_switch_wal()");
    await(
        "the archiver",
        () -> number("SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready$'") == 0);
  }

  /** Both use the agent's configuration of pgBackRest, and so as many processes. */
  private void restore(String target) {
    settle();
    var restore =
        bare(
            primary,
            "pgbackrest",
            "--stanza=main",
            "--pg1-path=" + bare,
            "--type=time",
            "--target=" + target,
            "--target-action=promote",
            "--archive-mode=off",
            "restore");
    var plain =
        figures.time("restore, pgBackRest: files", restore::require)
            + figures.time(
                "restore, pgBackRest: recovery",
                () -> {
                  startBare(primary, "-c hot_standby=off");
                  await("the promotion of the copy", this::isBareReady);
                });
    figures.add("restore, pgBackRest, s", plain);
    removeBare();

    settle();
    var mark = primary.logMark();
    var begun = LocalTime.now(ZoneId.systemDefault());
    var own = figures.time("restore", () -> primary.operate("restore", "--to", target));
    System.err.printf(
        "    the command ran from %s to %s%n", begun, LocalTime.now(ZoneId.systemDefault()));
    printLog(primary, mark);
    for (var directory : UncheckedFiles.list(primary.folder())) {
      var log = directory.resolve("matriarch.restore.log");
      if (Files.exists(log)) {
        System.err.print(UncheckedFiles.read(log).indent(4));
      }
    }
    figures.addGoal("restore, times pgBackRest", own / plain, 1.2);
    primary.operate("restore", "--abort", "--force");
  }

  private void addMember() {
    settle();
    var read = readOnPrimary();
    var copy =
        bare(
            newcomer,
            PostgresPrograms.usual().path("pg_basebackup"),
            "--checkpoint=fast",
            "--write-recovery-conf",
            "--pgdata=" + bare,
            "--dbname=host=%s port=%d user=replicator password=%s"
                .formatted(
                    primary.place().host(),
                    primary.place().postgresPort(),
                    NodeFile.REPLICATION_PASSWORD));
    var plain =
        figures.time("new member, pg_basebackup: files", copy::require)
            + figures.time(
                "new member, pg_basebackup: start",
                () -> {
                  startBare(newcomer, "-c cluster_name=bare");
                  await("the copy to stream", () -> number(STANDBY_IS_CURRENT) == 1);
                });
    figures.add("new member, pg_basebackup, s", plain);
    figures.add("new member, pg_basebackup: read on the primary, MB", readOnPrimary() - read);
    removeBare();

    settle();
    read = readOnPrimary();
    newcomer.start();
    figures.add("start of its agent", await("the new member's decision", () -> shows("because")));
    var own =
        figures.add("new member: planning", await("the restore", () -> shows("backup")))
            + figures.add("new member: files", await("the replay", this::hasStarted))
            + figures.add(
                "new member: replay",
                await("the member to stream", () -> number(STANDBY_IS_CURRENT) == 1));
    figures.add("new member, s", own);
    figures.add("new member: read on the primary, MB", readOnPrimary() - read);
    printLog(newcomer, 0);
    if (!UncheckedFiles.read(newcomer.dataDir().resolve("backup_label.old"))
        .contains("pgBackRest")) {
      throw new AssertionError("the member was cloned instead of restored");
    }
    figures.addGoal("new member, times pg_basebackup", own / plain, 1);
  }

  /** A short step can pass between two requests, so a started server implies all of them. */
  private boolean shows(String field) {
    return hasStarted()
        || newcomer.rest().self().filter(it -> it.path("progress").has(field)).isPresent();
  }

  private boolean hasStarted() {
    return Files.exists(newcomer.dataDir().resolve("postmaster.pid"));
  }

  /** No write follows the failover, so none fills the segment. */
  private void failOver() {
    hosts.awaitHealthy();
    hosts.awaitQuorum(primary, 1);
    awaitArchive();
    for (var row = 0; row < 100; row++) {
      primary.execute("INSERT INTO commits VALUES (%d)".formatted(row));
    }
    hosts.powerOff(primary);
    var history = newcomer.dataDir().resolve("pg_wal").resolve(HISTORY);
    figures.add("failover: promotion", await("the promotion", () -> Files.exists(history)));

    var promoted = System.nanoTime();
    await(
        "a primary",
        () -> newcomer.tryQuery("SELECT pg_is_in_recovery()").equals(Optional.of("f")));

    var fork = UncheckedFiles.read(history).split("\t", -1)[1];
    // A recovery reads the segment with the fork from the new timeline.
    var segment = newcomer.query("SELECT pg_walfile_name('%s')".formatted(fork)).getFirst();
    var archive =
        UncheckedFiles.list(repository.resolve("archive/main")).stream()
            .filter(Files::isDirectory)
            .findFirst()
            .orElseThrow();
    var directory = archive.resolve(segment.substring(0, 16));
    await(
        segment + " in the archive",
        () ->
            Files.exists(archive.resolve(HISTORY))
                && Files.exists(directory)
                && UncheckedFiles.list(directory).stream()
                    .anyMatch(it -> it.toString().matches(".*/" + segment + "-\\w+\\.gz")));
    figures.addGoal(
        "failover: last commit archived after the promotion, s",
        (System.nanoTime() - promoted) / 1e9,
        10);
  }

  private Launch bare(JvmNode host, String... command) {
    return hosts.asPostgres(command).inside(host.place().namespace()).with(environment(primary));
  }

  private void startBare(JvmNode host, String options) {
    var all = "-c listen_addresses= -c unix_socket_directories=%s %s".formatted(bare, options);
    pgCtl(host, "start", "--no-wait", "--log=" + bare.resolveSibling("log"), "--options=" + all);
  }

  private boolean isBareReady() {
    var file = bare.resolve("postmaster.pid");
    return Files.exists(file) && UncheckedFiles.read(file).contains("\nready");
  }

  private void removeBare() {
    pgCtl(primary, "stop", "--mode=immediate");
    UncheckedFiles.delete(bare);
  }

  private void pgCtl(JvmNode host, String... words) {
    var command = new ArrayList<>(List.of(PostgresPrograms.usual().path("pg_ctl"), "-D" + bare));
    command.addAll(List.of(words));
    bare(host, command.toArray(String[]::new)).require();
  }

  /** What the previous phase has written or deleted must not delay the next. */
  private void settle() {
    OsProcess.require(List.of("sync", "--file-system", hosts.folder().toString()));
  }

  /** In MB, by all processes on its host. A process inherits the count of a child that exits. */
  private double readOnPrimary() {
    var bytes = 0L;
    for (var pid : hosts.processes(primary)) {
      try {
        var line = Files.readAllLines(Path.of("/proc/%d/io".formatted(pid))).getFirst();
        bytes += Long.parseLong(line.substring("rchar: ".length()));
      } catch (IOException exited) {
        // Its parent has the count now.
      }
    }
    return bytes / MEGABYTE;
  }

  private static double megabytes(Path directory) {
    var output = OsProcess.require(List.of("du", "-sm", directory.toString()));
    return Double.parseDouble(output.substring(0, output.indexOf('\t')));
  }

  private double number(String sql) {
    return Double.parseDouble(primary.query(sql).getFirst());
  }

  private Duration await(String what, BooleanSupplier condition) {
    return hosts.await(what, TestCluster.TIMEOUT.multipliedBy(3).plus(hosts.copyTime()), condition);
  }

  /** The times of its lines are the profile of the agent's part. */
  private static void printLog(JvmNode node, int mark) {
    node.logSince(mark).stream()
        .filter(it -> it.matches("(?i).* INFO.*(restor|recover|replay|catching|clon|creati).*"))
        .forEach(it -> System.err.println("    " + it));
  }
}
