package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a host's PostgreSQL without the agent's code, as the reference for that code. */
record PlainServer(TestHost host) {
  /** The background writer stays idle, so that no data page is ahead of WAL that is cut off. */
  private static final List<String> SETTINGS =
      List.of(
          "max_prepared_transactions=2",
          "wal_keep_size=256MB",
          "autovacuum=off",
          "bgwriter_lru_maxpages=0",
          "dynamic_shared_memory_type=mmap");

  Path log() {
    return host.root().resolve("plain.log");
  }

  SegmentFiles wal() {
    return new SegmentFiles(host.dataDir().resolve("pg_wal"));
  }

  void start(String... more) throws Exception {
    if (Files.notExists(log())) {
      PgFixture.own(Files.createFile(log()));
    }
    var options =
        Stream.concat(SETTINGS.stream(), Stream.of(more)).collect(Collectors.joining(" -c "));
    run(
        "pg_ctl",
        "--pgdata=" + host.dataDir(),
        "--log=" + log(),
        "--options=-p %d -c %s".formatted(host.endpoint().port(), options),
        "start");
  }

  void startStandby(String... more) throws Exception {
    touch("standby.signal");
    start(more);
  }

  /** Starts a standby without an upstream, promotes it, and returns its new timeline. */
  int promote(String targetTimeline) throws Exception {
    startStandby("hot_standby=off", "recovery_target_timeline=" + targetTimeline);
    // pg_ctl refuses to promote a former primary that is still in crash recovery.
    touch("promote");
    host.signal("USR1");
    TestHost.eventually(
        "the promotion ends",
        () -> {
          assertThat(RunningPostmaster.find(host.dataDir())).as("the promoted server").isPresent();
          return host.answers("SELECT pg_is_in_recovery()", "f");
        });
    return Integer.parseInt(
        host.query("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"), 16);
  }

  void stop(PgStop.Mode mode) throws IOException {
    PgFixture.assertDone(new PgStop(host.dataDir(), mode, TestHost.PATIENCE).run());
  }

  /** Replaces the data of {@code target} with what a power loss would leave here. */
  void copyTo(PlainServer target) throws Exception {
    var suspended = new ArrayList<ProcessId>();
    try {
      var running = RunningPostmaster.find(host.dataDir());
      if (running.isPresent()) {
        suspend(running.get().process(), suspended);
        for (var child : ServerProcesses.children(running.get().process())) {
          suspend(child, suspended);
        }
      }
      var copy = target.host.dataDir();
      if (Files.exists(copy)) {
        DurableFiles.deleteContent(copy);
      }
      TestInstance.run(Optional.empty(), "cp", "-aT", host.dataDir().toString(), copy.toString());
      Files.deleteIfExists(copy.resolve("postmaster.pid"));
    } finally {
      suspended.forEach(it -> it.signal(PosixCalls.SIGCONT));
    }
  }

  private static void suspend(ProcessId process, List<ProcessId> suspended) throws Exception {
    suspended.add(process);
    process.signal(PosixCalls.SIGSTOP);
    PgFixture.eventually(() -> !process.alive() || PgFixture.isStopped(process.pid()));
  }

  /** Takes a base backup without WAL. */
  void backUpTo(PlainServer target) throws IOException {
    var copy = Files.createDirectory(target.host.dataDir());
    Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rwx------"));
    PgFixture.own(copy);
    run(
        "pg_basebackup",
        "--dbname=host=127.0.0.1 port=%d user=repl password='repl\\'secret'"
            .formatted(host.endpoint().port()),
        "--pgdata=" + copy,
        "--checkpoint=fast",
        "--wal-method=none",
        "--no-manifest",
        "--no-sync");
    target.touch("standby.signal");
  }

  private void touch(String name) throws IOException {
    PgFixture.own(Files.writeString(host.dataDir().resolve(name), ""));
  }

  private void run(String program, String... arguments) {
    var path = host.settings().binDir().orElseThrow().resolve(program).toString();
    TestInstance.run(
        PgFixture.OS_USER,
        Stream.concat(Stream.of(path), Stream.of(arguments)).toArray(String[]::new));
  }
}
