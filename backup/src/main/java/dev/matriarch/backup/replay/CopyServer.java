package dev.matriarch.backup.replay;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The PostgreSQL that runs on a copy of a backup. It reads only the {@link CopySettings}, and keeps
 * running while the agent restarts. All calls block.
 *
 * @param isDisposable the copy is only read and deleted, so it gives way to the member's own server
 */
public record CopyServer(PostgresHost host, Path directory, int major, boolean isDisposable) {
  static final String FORKS = "matriarch.restore.forks";
  static final String HBA = "matriarch.restore.hba";
  static final String SPOOL = "matriarch.restore.spool";

  private static final String LOG = "matriarch.restore.log";
  private static final String KEPT = ".restored";
  private static final Duration POLL_EVERY = Duration.ofMillis(50);
  private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}");

  /** They could name the paths of a running server, or start its jobs. */
  private static final List<String> SETTINGS = List.of("postgresql.conf", "postgresql.auto.conf");

  /** Makes a new copy begin a recovery, and sets its configuration files aside. */
  public void prepare() throws IOException {
    for (var name : SETTINGS) {
      rename(name, name + KEPT);
    }
    Files.deleteIfExists(directory.resolve(PgStart.STANDBY_SIGNAL));
    write(PgStart.RECOVERY_SIGNAL, "");
  }

  /** Gives the stopped copy its configuration files back, and removes those of this server. */
  public void release() throws IOException {
    if (Files.exists(directory.resolve(HBA))) {
      Files.deleteIfExists(directory.resolve(SETTINGS.getFirst()));
      Files.delete(directory.resolve(HBA));
    }
    Files.deleteIfExists(log());
    Files.deleteIfExists(directory.resolve(FORKS));
    for (var name : SETTINGS) {
      rename(name + KEPT, name);
    }
  }

  /** Returns when the server accepts connections; it may be running already. */
  public void start(SortedMap<String, String> settings) throws IOException, InterruptedException {
    if (!tryStart(settings, Map.of(), _ -> {})) {
      throw exited(ReplayLog.read(log()));
    }
  }

  /**
   * As {@link #start}, but returns false if the server exits.
   *
   * @param progress gets the WAL segment that is being replayed
   */
  boolean tryStart(
      SortedMap<String, String> settings, Map<String, String> variables, Consumer<String> progress)
      throws IOException, InterruptedException {
    if (RunningPostmaster.find(directory).isEmpty()) {
      launch(settings, variables);
    }
    // At the end of a recovery, PostgreSQL reads earlier segments again.
    var furthest = "";
    while (true) {
      var server = RunningPostmaster.find(directory);
      if (server.isEmpty()) {
        return false;
      }
      if (server.get().file().status() == PidFile.Status.READY) {
        return true;
      }
      var segment =
          ServerProcesses.startup(server.get().process())
              .flatMap(ProcessId::commandLine)
              .flatMap(it -> SEGMENT.matcher(it).results().findFirst())
              .map(MatchResult::group);
      if (segment.isPresent()) {
        furthest = Collections.max(List.of(furthest, segment.get()));
        progress.accept(furthest);
      }
      Thread.sleep(POLL_EVERY);
    }
  }

  private void launch(SortedMap<String, String> settings, Map<String, String> variables)
      throws IOException {
    stop(PgStop.Mode.FAST); // ends what is left of a killed server
    Files.deleteIfExists(directory.resolve(PidFile.NAME));
    write(SETTINGS.getFirst(), ParameterText.of(settings));
    write(HBA, "local all all trust\n");
    var tools = tools();
    var argv = new ArrayList<String>(isDisposable ? Priority.EXPENDABLE : List.of());
    argv.addAll(
        List.of(
            tools.binaries().program("pg_ctl"),
            "start",
            "--pgdata=" + directory,
            "--log=" + log(),
            "--timeout=" + PostgresHost.LOCAL_WORK.toSeconds()));
    var environment = new HashMap<>(tools.user().environment());
    environment.putAll(variables);
    var started =
        new PgCommand(tools.user().switchTo(), argv, environment)
            .runToSuccess(PostgresHost.LOCAL_WORK);
    if (Files.notExists(log())) {
      StepFailure.unless(started);
    }
  }

  /** Also ends the prefetching, which pgBackRest detaches from the server. */
  public void stop(PgStop.Mode mode) throws IOException {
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

  StepFailure exited(ReplayLog log) {
    var failure = "the recovery failed: " + log.failure();
    return new StepFailure(isDisposable ? failure : "%s. See %s.".formatted(failure, log()));
  }

  public Path log() {
    return directory.resolve(LOG);
  }

  public ControlData control() {
    var tools = tools();
    return switch (ControlData.read(tools.binaries(), tools.user(), directory)) {
      case ControlData.Reading.Read(var control) -> control;
      case ControlData.Reading.Unreadable(var reason) -> throw new StepFailure(reason);
    };
  }

  public PostgresInstallation.Tools tools() {
    return switch (host.resources().tools().find(Optional.of(major))) {
      case PostgresInstallation.Search.Found(var tools) -> tools;
      case PostgresInstallation.Search.Missing(var reason) -> throw new StepFailure(reason);
    };
  }

  public void write(String name, String text) throws IOException {
    var _ =
        OwnedFile.replace(
            directory.resolve(name), text.getBytes(StandardCharsets.UTF_8), directory);
  }

  private void rename(String from, String to) throws IOException {
    if (Files.exists(directory.resolve(from), LinkOption.NOFOLLOW_LINKS)) {
      Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.ATOMIC_MOVE);
    }
  }
}
