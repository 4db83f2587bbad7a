package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The paths of a guardian.
 *
 * @param program the guardian script
 * @param controlDir holds its pipe, its PID file and the logs. The agent's user must own it, since
 *     a guardian that runs as root writes there
 * @param dataDir the data directory of its postmaster
 */
public record GuardianHome(Path program, Path controlDir, Path dataDir) {
  static final String LOG = "guardian.log";
  static final String SERVER_LOG = "postgresql.log";
  private static final long LOG_BYTES_MAX = 1 << 20;
  private static final Duration REHEARSAL_TIMEOUT = Duration.ofSeconds(10);

  /** The exit status of the guardian for a wrong command line. */
  private static final int BAD_ARGUMENTS = 64;

  public GuardianHome {
    controlDir = controlDir.toAbsolutePath();
    dataDir = dataDir.toAbsolutePath();
  }

  /** The guardian's own log. */
  Path log() {
    return controlDir.resolve(LOG);
  }

  /** What PostgreSQL prints, unless its own logging collector takes over. */
  public Path serverLog() {
    return controlDir.resolve(SERVER_LOG);
  }

  /** Runs the guardian without arguments, so that it exits at once; returns what failed. */
  public Optional<String> rehearse() {
    // setsid forks if it already leads a session; --wait passes the exit status on.
    var argv = List.of("setsid", "--wait", "--", program.toAbsolutePath().toString());
    return problem()
        .or(() ->
            switch (PgCommand.of(Optional.empty(), argv).run(REHEARSAL_TIMEOUT)) {
              case PgCommand.Result.Exited(var code, _, var output) ->
                  Optional.of(
                          "the guardian %s exited with status %d: %s"
                              .formatted(program, code, output))
                      .filter(_ -> code != BAD_ARGUMENTS);
              case PgCommand.Result.TimedOut _ ->
                  Optional.of("the guardian %s did not start in time".formatted(program));
              case PgCommand.Result.NotRun(var reason) -> Optional.of(reason);
            });
  }

  /** Creates the control directory and deletes an oversized log; returns the problem, if any. */
  Optional<String> prepare() {
    var problem = problem();
    try {
      if (problem.isEmpty() && Files.exists(log()) && Files.size(log()) > LOG_BYTES_MAX) {
        Files.delete(log());
      }
      return problem;
    } catch (IOException e) {
      return Optional.of("could not prepare %s: %s".formatted(controlDir, e));
    }
  }

  private Optional<String> problem() {
    try {
      if (!Files.isExecutable(program)) {
        return Optional.of(
            "the guardian %s is missing or not executable; the installation is incomplete"
                .formatted(program));
      }
      Files.createDirectories(
          controlDir,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      var owner = (int) Files.getAttribute(controlDir, "unix:uid");
      if (owner != PosixCalls.effectiveUser()) {
        return Optional.of(
            "the directory %s is owned by user ID %d, not by the agent's user. Change its owner or remove it."
                .formatted(controlDir, owner));
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("could not prepare %s: %s".formatted(controlDir, e));
    }
  }
}
