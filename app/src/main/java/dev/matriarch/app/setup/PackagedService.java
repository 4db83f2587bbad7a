package dev.matriarch.app.setup;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A systemd service of the PostgreSQL packages, which by default uses the port that the agent's
 * PostgreSQL needs. Debian starts it at installation.
 */
record PackagedService(String unit) {
  /** PostgreSQL's own RPMs have one unit for each major version. */
  private static final Pattern UNIT = Pattern.compile("(?m)^postgresql(-[\\d.]+)?\\.service");

  /** Those that are running, or would start at the next boot. Empty without systemd. */
  static List<PackagedService> inUse() {
    return systemctl("list-unit-files", "--no-legend", "--full", "postgresql*").stream()
        .flatMap(it -> UNIT.matcher(it.output()).results())
        .map(it -> new PackagedService(it.group()))
        .filter(it -> it.answers("is-active", "active") || it.answers("is-enabled", "enabled"))
        .toList();
  }

  /** Stops and disables the service. Its data directories are kept. */
  void disable() {
    systemctl("disable", unit).ifPresent(ProgramRun::requireSuccess);
    // Debian's unit only triggers one unit for each cluster, and does not wait for them. Red Hat's
    // units of that name are independent.
    var stop =
        switch (HostLayout.ofThisHost()) {
          case DEBIAN -> systemctl("stop", unit, "postgresql@*.service");
          case RED_HAT -> systemctl("stop", unit);
        };
    stop.ifPresent(ProgramRun::requireSuccess);
  }

  private boolean answers(String question, String state) {
    return systemctl(question, unit)
        .filter(it -> it.output().lines().anyMatch(state::equals))
        .isPresent();
  }

  private static Optional<ProgramRun> systemctl(String... arguments) {
    var command = Stream.concat(Stream.of("systemctl"), Stream.of(arguments)).toList();
    return ProgramRun.of(command, Path.of("/"));
  }
}
