package dev.matriarch.app.setup;

import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The systemd service of the PostgreSQL packages. Debian starts it at installation, with an empty
 * cluster on the port that the agent's PostgreSQL needs.
 */
final class PackagedService {
  static final String UNIT = "postgresql.service";

  private PackagedService() {}

  /** Whether it is running, or would start at the next boot. False without systemd. */
  static boolean isInUse() {
    return answers("is-active", "active") || answers("is-enabled", "enabled");
  }

  /** Stops and disables the service. Its data directories are kept. */
  static void disable() {
    systemctl("disable", UNIT).ifPresent(ProgramRun::requireSuccess);
    // Debian's unit only triggers one unit for each cluster, and does not wait for them.
    systemctl("stop", UNIT, "postgresql@*.service").ifPresent(ProgramRun::requireSuccess);
  }

  private static boolean answers(String question, String state) {
    return systemctl(question, UNIT)
        .filter(it -> it.output().lines().anyMatch(state::equals))
        .isPresent();
  }

  private static Optional<ProgramRun> systemctl(String... arguments) {
    var command = Stream.concat(Stream.of("systemctl"), Stream.of(arguments)).toList();
    return ProgramRun.of(command, Path.of("/"));
  }
}
