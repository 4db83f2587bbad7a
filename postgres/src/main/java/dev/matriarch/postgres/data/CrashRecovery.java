package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PostmasterOptions;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.process.StaleLockFiles;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Replays the write-ahead log of an uncleanly stopped primary to its end, in single-user mode, so
 * that it can be compared with others and rewound. Nothing listens meanwhile.
 *
 * <p>An interrupt cancels it: the process is killed, which leaves the directory as it was, unclean.
 *
 * @param previous the values of changed parameters with which the server last ran, in case it fails
 *     with the new ones
 */
public record CrashRecovery(
    PgBinaries binaries,
    OsUser user,
    Path dataDir,
    Duration timeout,
    Map<String, String> previous) {
  public CrashRecovery(PgBinaries binaries, OsUser user, Path dataDir, Duration timeout) {
    this(binaries, user, dataDir, timeout, Map.of());
  }

  public Outcome run() {
    try {
      ServerProcesses.killOrphans(dataDir);
    } catch (IllegalStateException e) {
      return new Outcome.Failed(String.valueOf(e.getMessage()));
    }
    var running = RunningPostmaster.beforeStart(dataDir);
    if (running.isPresent()) {
      return new Outcome.Failed(running.get() + "; crash recovery requires a stopped server");
    }
    if (Files.exists(dataDir.resolve("backup_label"))
        && !binaries.version().traits().hasExclusiveBackups()) {
      return new Outcome.Failed(
          "%s is a base backup that has never been started (backup_label exists); it needs the WAL of its backup, not crash recovery"
              .formatted(dataDir));
    }
    try {
      for (var signal : PgStart.signals(dataDir)) {
        Files.deleteIfExists(signal);
      }
    } catch (IOException e) {
      return new Outcome.Failed("could not prepare crash recovery: " + e.getMessage());
    }
    new DataDirectoryMode(dataDir).restrict(user);
    var began = System.nanoTime();
    var first = attempt(Map.of());
    return first instanceof Outcome.Failed
            && !previous.isEmpty()
            && System.nanoTime() - began < PgStart.SETTINGS_FAIL_WITHIN.toNanos()
            && !Thread.currentThread().isInterrupted()
        ? attempt(previous)
        : first;
  }

  private Outcome attempt(Map<String, String> parameters) {
    // The session that follows the recovery can fail, as without the database template1.
    var ran = command(parameters).runToSuccess(timeout);
    var confirmed = confirmed();
    return ran instanceof Outcome.Failed && confirmed instanceof Outcome.Failed ? ran : confirmed;
  }

  /** The limits and libraries of the last start, where they overrode the configuration files. */
  private List<String> lastOverrides() {
    return new PostmasterOptions(dataDir)
        .overrides().stream()
            .filter(it -> it.startsWith("max_") || it.startsWith("shared_"))
            .toList();
  }

  /**
   * Archiving stays on, with a command that never succeeds: switched off, the checkpoint at the end
   * would remove log files that still wait to be archived. It removes no others either, because
   * pg_rewind reads them.
   */
  private PgCommand command(Map<String, String> parameters) {
    var argv =
        new ArrayList<>(
            List.of(binaries.program("postgres"), "--single", "-D", dataDir.toString()));
    var settings = new ArrayList<String>();
    parameters.forEach((name, value) -> settings.add(name + "=" + value));
    settings.addAll(lastOverrides());
    settings.addAll(
        List.of(
            "archive_mode=on",
            "archive_command=false",
            "wal_keep_size=1000TB",
            "synchronous_standby_names="));
    settings.forEach(it -> argv.addAll(List.of("-c", it)));
    argv.add("template1");
    return new PgCommand(user.switchTo(), argv, StaleLockFiles.prepareStart(dataDir));
  }

  private Outcome confirmed() {
    return switch (ControlData.read(binaries, user, dataDir)) {
      case ControlData.Reading.Unreadable(var reason) -> new Outcome.Failed(reason);
      case ControlData.Reading.Read(var data) when data.state() == ControlData.State.SHUT_DOWN ->
          new Outcome.Done("recovered to " + data.checkpoint());
      case ControlData.Reading.Read(var data) ->
          new Outcome.Failed("the cluster state after crash recovery is still " + data.state());
    };
  }
}
