package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.StaleLockFiles;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Recovers the data of a custom bootstrap method up to a target, promotes it to a new timeline, and
 * stops it. No client can connect meanwhile: TCP is off, and the socket is in the data directory.
 *
 * @param recovery the parameters for the WAL source and the target; they are passed only on the
 *     command line
 */
public record TargetRecovery(
    PgBinaries binaries, OsUser user, Path dataDir, SortedMap<String, String> recovery) {
  private static final Duration POLL_EVERY = Duration.ofMillis(50);
  private static final Duration STOP_TIMEOUT = Duration.ofDays(1);

  /** For reading the rest of the log of the stopped server. */
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(30);

  /**
   * With {@code hot_standby} off, recovery also works if the WAL was written with higher limits.
   * Archiving, subscriptions and the jobs of extensions wait until the data runs as the cluster's
   * primary.
   */
  private static final Map<String, String> ALONE =
      Map.of(
          "archive_command", "",
          "hot_standby", "off",
          "listen_addresses", "",
          "log_destination", "stderr",
          "logging_collector", "off",
          "max_worker_processes", "0",
          "recovery_target_action", "promote",
          "restart_after_crash", "off",
          "synchronous_standby_names", "",
          "unix_socket_directories", ".");

  /** An interrupt cancels it. */
  public Outcome run() {

    try {
      OwnedFile.replace(dataDir.resolve(PgStart.RECOVERY_SIGNAL), new byte[0], dataDir);
    } catch (IOException e) {
      return new Outcome.Failed("could not prepare the recovery: " + e);
    }
    var ended = new CompletableFuture<PgCommand.Result>();
    var server =
        BackgroundTask.start(
            "recovery", () -> ended.complete(new LongProgram("recovery", false).run(command())));
    try {
      while (!ended.isDone()) {
        if (PidFile.read(dataDir).filter(it -> it.status() == PidFile.Status.READY).isPresent()) {
          var stopped = new PgStop(dataDir, PgStop.Mode.FAST, STOP_TIMEOUT).run();
          var _ = server.join(LOG_TIMEOUT);
          return stopped instanceof Outcome.Done ? new Outcome.Done("recovered") : stopped;
        }
        Thread.sleep(POLL_EVERY);
      }
      return new Outcome.Failed("PostgreSQL could not recover the backup: " + words(ended.join()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Outcome.Failed("canceled while PostgreSQL was recovering the backup");
    } finally {
      server.interrupt();
      var _ = ended.join(); // the caller may move the directory next
    }
  }

  private PgCommand command() {
    var argv = new ArrayList<>(List.of(binaries.program("postgres"), "-D", dataDir.toString()));
    recovery.forEach((name, value) -> argv.addAll(List.of("-c", name + "=" + value)));
    ALONE.forEach((name, value) -> argv.addAll(List.of("-c", name + "=" + value)));
    var environment = new TreeMap<>(user.environment());

    environment.putAll(StaleLockFiles.prepareStart(dataDir));
    return new PgCommand(user.switchTo(), argv, environment);
  }

  private static String words(PgCommand.Result result) {
    return switch (result) {
      case PgCommand.Result.Exited(_, _, var said) -> said;
      case PgCommand.Result.TimedOut(_, var said) -> said;
      case PgCommand.Result.NotRun(var reason) -> reason;
    };
  }
}
