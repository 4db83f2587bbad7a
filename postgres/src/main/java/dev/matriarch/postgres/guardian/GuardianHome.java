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
 * Where a guardian lives.
 *
 * @param program the guardian's script
 * @param controlDir holds its pipe, its process number and the logs; the agent's own, since a root
 *     guardian writes there
 * @param dataDir the data directory of the postmaster that it watches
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

  /** What the guardian says of itself. */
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
    return unfit()
        .or(() ->
            switch (PgCommand.of(Optional.empty(), argv).run(REHEARSAL_TIMEOUT)) {
              case PgCommand.Result.Exited(var code, _, var said) ->
                  Optional.of(
                          "the guardian %s exited with status %d: %s"
                              .formatted(program, code, said))
                      .filter(_ -> code != BAD_ARGUMENTS);
              case PgCommand.Result.TimedOut _ ->
                  Optional.of("the guardian %s did not start in time".formatted(program));
              case PgCommand.Result.NotRun(var reason) -> Optional.of(reason);
            });
  }

  /** Makes the directory; empty if it is fit for a guardian, else what is wrong. */
  Optional<String> prepare() {
    var unfit = unfit();
    try {
      if (unfit.isEmpty() && Files.exists(log()) && Files.size(log()) > LOG_BYTES_MAX) {
        Files.delete(log());
      }
      return unfit;
    } catch (IOException e) {
      return Optional.of("could not prepare %s: %s".formatted(controlDir, e));
    }
  }

  private Optional<String> unfit() {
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
