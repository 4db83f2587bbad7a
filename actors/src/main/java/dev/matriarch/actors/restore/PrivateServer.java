package dev.matriarch.actors.restore;

import dev.matriarch.actors.replacement.DiskReserve;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.conf.StandbyLimits;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.os.ShortLines;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreTestRules;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The PostgreSQL in the directory of a restore. It has no network and no background workers,
 * archives nothing, and keeps running while the agent restarts. All calls block.
 *
 * <p>The recovery ends at the target instead of pausing there: a paused standby would still hold
 * the lock of the DROP TABLE that the operator wants to undo.
 */
final class PrivateServer {
  static final int PORT = 5432;

  private static final String HBA = "matriarch.restore.hba";
  private static final String LOG = "matriarch.restore.log";
  private static final String SPOOL = "matriarch.restore.spool";
  private static final String TABLESPACE_GUARD = "matriarch.restore.guard";
  private static final String NEW_TABLESPACE = "a tablespace was created during the restore";
  private static final String TARGET_TIME = "recovery_target_time";
  private static final long DEFAULT_BUFFER_BYTES = 128 << 20;
  private static final Duration POLL_EVERY = Duration.ofMillis(100);
  private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}");

  /** The member's settings that its WAL, its tables or its control file can depend on. */
  private static final List<String> INHERITED =
      List.of(
          "dynamic_library_path",
          "max_active_replication_origins",
          "max_connections",
          "max_locks_per_transaction",
          "max_prepared_transactions",
          "max_replication_slots",
          "max_wal_senders",
          "shared_preload_libraries",
          "track_commit_timestamp",
          "wal_level",
          "wal_log_hints");

  /** Runs a program with a low CPU priority, and as the first victim if memory runs out. */
  static final List<String> EXPENDABLE =
      List.of(
          "sh",
          "-c",
          "echo 1000 >/proc/self/oom_score_adj; unset PG_OOM_ADJUST_FILE; exec nice \"$@\"",
          "sh");

  private final PostgresHost host;
  private final RestorePlan plan;
  private final Path directory;

  PrivateServer(PostgresHost host, RestorePlan plan) throws IOException {
    this.host = host;
    this.plan = plan;
    directory = new RestoreDirectory(host, plan).path();
  }

  /**
   * Recovers to the target, sets the configured passwords, and stops, unless that has been done.
   * The WAL that it has written is archived later, by the first primary.
   *
   * @param progress gets the WAL segment that is being replayed
   * @return a {@link ReplayedDrop}, which makes this copy useless
   */
  Optional<Lsn> recover(DynamicSettings dynamic, Consumer<String> progress)
      throws IOException, SQLException, InterruptedException {
    var signal = directory.resolve(PgStart.STANDBY_SIGNAL);
    if (Files.notExists(signal)) {
      // A file, because PostgreSQL limits the length of restore_command.
      write(TABLESPACE_GUARD, tablespaceGuard());
      var recovery = recovery(dynamic);
      recovery.merge(
          PgConf.RESTORE_COMMAND,
          "; sh %s || exit 126".formatted(TABLESPACE_GUARD),
          String::concat);
      new RestoreDirectory(host, plan).guard(() -> start(recovery, progress));
      boolean suspectsDrop;
      try (var connection =
          host.local().openBySocket(directory, PgConnection.LONG_STATEMENT_TIMEOUT)) {
        StepFailure.unless(Roles.ensureWithSuperuser(connection, host.settings()));
        suspectsDrop =
            recovery.containsKey(TARGET_TIME)
                && Sql.value(connection, ReplayedDrop.IS_SUSPECTED).equals(Optional.of("true"));
      }
      stop();
      requireTimeline();
      requireWalUntil(
          RequiredWal.endOf(host, plan),
          "To accept the loss of all later commits, begin again with --stop-at-hole.");
      var drop = suspectsDrop ? replayedDrop() : Optional.<Lsn>empty();
      if (drop.isPresent()) {
        return drop;
      }
      write(PgStart.STANDBY_SIGNAL, "");
    }
    return Optional.empty();
  }

  private Optional<Lsn> replayedDrop() throws IOException {
    var drop = new ReplayedDrop();
    try (var reader = ShortLines.of(directory.resolve(LOG))) {
      reader.lines().forEach(drop::observe);
    }
    return drop.find(tools(), directory, plan.stanza(), Map.of());
  }

  /**
   * Starts the recovered data as a standby of no server, which is read-only.
   *
   * @return the time of the last commit, unless none was replayed
   */
  Optional<String> open(DynamicSettings dynamic) throws IOException, InterruptedException {
    var settings = inherited(dynamic);
    settings.put("recovery_target_timeline", "current");
    start(
        ControlFile.read(directory).map(it -> StandbyLimits.raised(settings, it)).orElse(settings),
        _ -> {});
    return lastCommit();
  }

  void stop() throws IOException {
    stop(PgStop.Mode.FAST);
  }

  /** Also ends the prefetching, which pgBackRest detaches from the server. */
  void stop(PgStop.Mode mode) throws IOException {
    StepFailure.unless(new PgStop(directory, mode, PostgresHost.LOCAL_WORK).run());
    var spool = directory.resolve(SPOOL);
    if (Files.exists(spool)) {
      var fetching =
          ServerProcesses.all().stream()
              .filter(it -> it.commandLine().orElse("").contains("--spool-path=" + spool))
              .toList();
      fetching.forEach(ServerProcesses::killAll);
      var _ = ServerProcesses.awaitEnd(fetching, PostgresHost.LOCAL_WORK);
      DurableFiles.deleteContent(spool);
      DurableFiles.delete(spool);
    }
  }

  /** For the stopped server. */
  void requireTimeline() {
    var tools = tools();
    var timeline =
        switch (ControlData.read(tools.binaries(), tools.user(), directory)) {
          case ControlData.Reading.Read(var control) -> control.newest().timeline();
          case ControlData.Reading.Unreadable(var reason) -> throw new StepFailure(reason);
        };
    if (timeline != plan.newTimeline()) {
      throw new StepFailure(
          "the restored data is on timeline %d instead of %d. It was promoted manually, or another cluster archives into the stanza."
              .formatted(timeline, plan.newTimeline()));
    }
  }

  /**
   * After the recovery. PostgreSQL takes a missing or invalid segment for the end of the WAL.
   *
   * @param end the first segment that the replay need not have reached
   */
  void requireWalUntil(Optional<String> end, String hint) throws IOException {
    if (end.isEmpty()) {
      return;
    }
    var reached =
        lastInLog("redo done at (\\p{XDigit}+/\\p{XDigit}+)").map(Lsn::parse).orElse(Lsn.ZERO);
    var segmentBytes = ControlFile.read(directory).orElseThrow().walSegmentBytes();
    if (!RestoreTestRules.isComplete(reached, end.get(), segmentBytes)) {
      throw new StepFailure(
          "the replay ended early, at %s: a WAL segment is missing or damaged. %s"
              .formatted(reached, hint));
    }
  }

  /** Removes the files that only this server uses. */
  void cleanUp() throws IOException {
    for (var name : List.of(HBA, LOG, TABLESPACE_GUARD)) {
      Files.deleteIfExists(directory.resolve(name));
    }
  }

  SortedMap<String, String> recovery(DynamicSettings dynamic) {
    var settings = inherited(dynamic);
    settings.put("hot_standby", "off");
    settings.put("recovery_target_action", "promote");
    settings.put("recovery_target_timeline", Integer.toString(plan.timeline()));
    if (plan.stopBefore().isPresent()) {
      settings.putAll(ReplayedDrop.stoppingBefore(plan.stopBefore().get()));
    } else if (!plan.target().equals(RestoreTarget.LATEST)) {
      settings.put(TARGET_TIME, plan.target());
    }
    // The replay continues while no agent watches the disks.
    var guard =
        DiskReserve.SHELL_TEST.replace("%", "%%")
            + " || { echo 'the disk is almost full' >&2; exit 126; }; ";
    var get =
        "pgbackrest --stanza=%s --pg1-path=\"$PWD\" --log-level-console=warn archive-get %%f \"%%p\""
            .formatted(plan.stanza());
    // The running server's archive-push must keep the configured spool and lock to itself.
    var prefetching =
        get
            + " --archive-async --spool-path=\"$PWD/%1$s\" --lock-path=\"$PWD/%1$s\" %2$s"
                .formatted(SPOOL, Spool.GET_TIMEOUT);
    // Only status 1 of a direct read means that the file is missing, and may end the recovery.
    settings.put(
        PgConf.RESTORE_COMMAND,
        "%s%s || %s --no-archive-async || exit $(($? == 1 ? 1 : 126))"
            .formatted(guard, prefetching, get));
    settings.putAll(sizes());
    return settings;
  }

  /** Repeats the plan's check for each segment, because a tablespace can be created at any time. */
  private String tablespaceGuard() {
    var links = host.dataDir().toAbsolutePath().resolve("pg_tblspc").toString();
    var known = new ArrayList<>(plan.tablespaces().keySet());
    known.add("none");
    return "for it in '%s'/*; do case ${it##*/} in %s) ;; *) if [ -L \"$it\" ]; then echo '%s' >&2; exit 126; fi ;; esac; done"
        .formatted(links.replace("'", "'\\''"), String.join("|", known), NEW_TABLESPACE);
  }

  /** From the member's settings, but so that its server keeps its memory and its disk space. */
  private Map<String, String> sizes() {
    var tools = tools();
    var conf = new PgConf(ConfLocation.of(host.settings()), tools.binaries().version());
    Function<String, Long> member =
        name -> {
          var value = new SettingLookup(tools.binaries(), tools.user(), conf, name).inForce();
          return value.matches("\\d+") ? Long.parseLong(value) : 0;
        };
    var buffers = member.apply("shared_buffers") * 8192 / 4;
    var wal =
        Math.min(
            member.apply("max_wal_size") << 20,
            directory.resolve("pg_wal").toFile().getUsableSpace() / 4);
    return Map.of(
        "shared_buffers",
        (Math.max(DEFAULT_BUFFER_BYTES, buffers) >> 20) + "MB",
        "max_wal_size",
        (Math.max(RestoreDirectory.WAL_BYTES, wal) >> 20) + "MB");
  }

  private SortedMap<String, String> inherited(DynamicSettings dynamic) {
    var tools = tools();
    var managed = EffectiveParameters.of(dynamic, host.settings(), host.agent().scope());
    var conf = new PgConf(ConfLocation.of(host.settings()), tools.binaries().version());
    var settings = new TreeMap<String, String>();
    for (var name : INHERITED) {
      new SettingLookup(tools.binaries(), tools.user(), conf, name)
          .with(managed)
          .filter(it -> !it.isEmpty())
          .ifPresent(it -> settings.put(name, it));
    }
    settings.put("archive_mode", "on");
    settings.put("cluster_name", "restore");
    if (plan.major() >= 17) {
      settings.put("event_triggers", "off"); // they can fire on a login
    }
    settings.put("hba_file", directory.resolve(HBA).toString());
    settings.put("huge_pages", "off");
    settings.put("ident_file", "/dev/null");
    settings.put("listen_addresses", "");
    settings.put("max_logical_replication_workers", "0");
    // An extension's scheduler would run its jobs here, or connect to the member's own server.
    settings.put("max_worker_processes", "0");
    settings.put("port", Integer.toString(PORT));
    settings.put("unix_socket_directories", ".");
    settings.put("unix_socket_permissions", "0700");
    return settings;
  }

  /** Returns when the server accepts connections; it may be running already. */
  void start(SortedMap<String, String> settings, Consumer<String> progress)
      throws IOException, InterruptedException {
    if (RunningPostmaster.find(directory).isEmpty()) {
      stop(); // ends what is left of a killed server
      Files.deleteIfExists(directory.resolve(PidFile.NAME));
      write("postgresql.conf", ParameterText.of(settings));
      write(HBA, "local all all trust\n");
      var tools = tools();
      var argv = new ArrayList<String>(plan.onlyTests() ? EXPENDABLE : List.of());
      argv.addAll(
          List.of(
              tools.binaries().program("pg_ctl"),
              "start",
              "--pgdata=" + directory,
              "--log=" + directory.resolve(LOG),
              "--timeout=" + PostgresHost.LOCAL_WORK.toSeconds()));
      var command = new PgCommand(tools.user().switchTo(), argv, tools.user().environment());
      var started = command.runToSuccess(PostgresHost.LOCAL_WORK);
      if (Files.notExists(directory.resolve(LOG))) {
        StepFailure.unless(started);
      }
    }
    while (true) {
      var server = RunningPostmaster.find(directory);
      if (server.isEmpty()) {
        throw exited();
      }
      if (server.get().file().status() == PidFile.Status.READY) {
        return;
      }
      ServerProcesses.startup(server.get().process())
          .flatMap(ProcessId::commandLine)
          .flatMap(it -> SEGMENT.matcher(it).results().findFirst())
          .ifPresent(it -> progress.accept(it.group()));
      Thread.sleep(POLL_EVERY);
    }
  }

  private StepFailure exited() throws IOException {
    var cause = lastInLog("(?:FATAL|PANIC): +((?!the database system is).*)").orElse("no error");
    if (cause.startsWith("recovery ended before")) {
      return new StepFailure(
          "the WAL archive ends, or has a hole, before the target. %s Choose an earlier time, or latest."
              .formatted(
                  lastCommit()
                      .map("Its last commit was at %s."::formatted)
                      .orElse("It has no commit after the backup.")));
    }
    if (cause.contains("symbolic link \"pg_tblspc/") && plan.onlyTests()) {
      return new StepFailure(TestCopy.NEW_TABLESPACE);
    }
    if (lastInLog("^(" + NEW_TABLESPACE + ")").isPresent()) {
      return new StepFailure(
          NEW_TABLESPACE
              + ", and the recovery could have overwritten it. Drop the tablespace, and begin"
              + " again.");
    }
    if (plan.onlyTests()) {
      // The log is deleted with the copy.
      return new StepFailure("the recovery failed: " + cause);
    }
    return new StepFailure(
        "PostgreSQL has exited: %s. See %s.".formatted(cause, directory.resolve(LOG)));
  }

  Optional<String> lastCommit() throws IOException {
    return lastInLog("last completed transaction was at log time (.*)");
  }

  Optional<String> lastInLog(String expression) throws IOException {
    var pattern = Pattern.compile(expression);
    try (var reader = ShortLines.of(directory.resolve(LOG))) {
      return reader
          .lines()
          .flatMap(it -> pattern.matcher(it).results())
          .map(it -> it.group(1))
          .reduce((_, last) -> last);
    }
  }

  PostgresInstallation.Tools tools() {
    return switch (host.resources().tools().find(Optional.of(plan.major()))) {
      case PostgresInstallation.Search.Found(var tools) -> tools;
      case PostgresInstallation.Search.Missing(var reason) -> throw new StepFailure(reason);
    };
  }

  private void write(String name, String text) throws IOException {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    var _ = OwnedFile.replace(directory.resolve(name), bytes, directory);
  }
}
