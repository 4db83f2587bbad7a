package dev.matriarch.app.setup.host;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.program.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What root will do on this host. Making a plan changes nothing. */
public final class HostPlan {
  private final Path root;
  private final List<String> changes = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> repairs = new ArrayList<>();
  private final List<String> obstacles = new ArrayList<>();
  private final List<Runnable> steps = new ArrayList<>();
  private final List<List<String>> unitCommands = new ArrayList<>();

  /** Plans for the system whose {@code /etc} is in this directory. */
  public HostPlan(Path root) {
    this.root = root;
  }

  public Path etc(String name) {
    return root.resolve("etc").resolve(name);
  }

  public Path usr(String name) {
    return root.resolve("usr").resolve(name);
  }

  /** For the operator to confirm, a sentence each. */
  public List<String> changes() {
    return changes;
  }

  /** Risks that the operator has to accept, a sentence each. */
  public List<String> warnings() {
    return warnings;
  }

  /** Changes that need no confirmation, because they interrupt nothing; a sentence each. */
  public List<String> repairs() {
    return repairs;
  }

  /** What is left to the operator, a sentence each. */
  public List<String> obstacles() {
    return obstacles;
  }

  public void announce(String change) {
    changes.add(change);
  }

  public void warn(String warning) {
    warnings.add(warning);
  }

  public void reportRepair(String repair) {
    repairs.add(repair);
  }

  public void leave(String obstacle) {
    obstacles.add(obstacle);
  }

  public void add(Runnable step) {
    steps.add(step);
  }

  public void run(String... command) {
    add(() -> require(List.of(command)));
  }

  /** Creates the directory if necessary. */
  public void giveToPostgres(Path directory) {
    add(() -> {
      try {
        RootAccess.createDirectory(directory, "rwxr-xr-x");
        try (var open = RootAccess.directory(directory)) {
          var names = directory.getFileSystem().getUserPrincipalLookupService();
          var view = open.getFileAttributeView(PosixFileAttributeView.class);
          view.setOwner(names.lookupPrincipalByName(PostgresUser.NAME));
          view.setGroup(names.lookupPrincipalByGroupName(PostgresUser.NAME));
        }
      } catch (IOException e) {
        throw new CliFailure(
            "could not give %s to user postgres: %s".formatted(directory, FileFailure.reason(e)));
      }
    });
  }

  /** Runs after all other steps. */
  public void systemctl(String... arguments) {
    unitCommands.add(Stream.concat(Stream.of("systemctl"), Stream.of(arguments)).toList());
  }

  /** Whether a package's program is installed; if not, that is left to the operator. */
  public boolean requireProgram(String program, String ofPackage) {
    var isInstalled =
        Stream.of("usr/local/bin", "usr/bin", "usr/sbin", "sbin")
            .anyMatch(it -> Files.exists(root.resolve(it).resolve(program)));
    if (!isInstalled) {
      leave("%s is not installed. Install the package %s.".formatted(program, ofPackage));
    }
    return isInstalled;
  }

  /** The enabled units whose names begin like this. */
  public List<String> enabled(String prefix) {
    return Stream.of("multi-user", "timers")
        .flatMap(it -> DirectoryEntries.names(etc("systemd/system/" + it + ".target.wants")))
        .filter(it -> it.startsWith(prefix))
        .toList();
  }

  /** Enables and starts a unit, unless the operator has masked it. */
  public void enable(String unit) {
    var own = etc("systemd/system/" + unit);
    if (Files.exists(own) && own.toFile().length() == 0) {
      return;
    }
    if (enabled(unit).isEmpty()) {
      announce(unit + " will be enabled and started.");
    }
    systemctl("enable", "--now", unit);
  }

  /** Stops a unit that is no longer configured, unless another agent on this host may need it. */
  public void disable(String unit) {
    if (!hasOtherAgents()) {
      announce(unit + " will be stopped and disabled, because the cluster does not use it.");
      systemctl("disable", "--now", unit);
    }
  }

  public boolean hasOtherAgents() {
    return DirectoryEntries.names(etc("matriarch"))
        .anyMatch(it -> it.endsWith(".yml") && !it.equals(MemberFolder.CONFIGURATION));
  }

  /** Makes a unit of the archive known to systemd. A package installs its units itself. */
  public void link(String unit) {
    var shipped = Path.of(System.getProperty("matriarch.home", ""), "systemd", unit);
    if (Files.exists(shipped) && Files.notExists(etc("systemd/system/" + unit))) {
      systemctl("link", "/opt/matriarch/systemd/" + unit);
    }
  }

  public void changeFiles() {
    steps.forEach(Runnable::run);
  }

  /** A service that fails must not keep the others, or the agent, from starting. */
  public void changeUnits() {
    for (var command : unitCommands) {
      try {
        require(command);
      } catch (CliFailure e) {
        leave(String.valueOf(e.getMessage()));
      }
    }
  }

  /** Empty for a missing file. */
  public static String textOf(Path file) {
    return Files.exists(file) ? PrivateFiles.read(file) : "";
  }

  /** The output of a command that changes nothing; empty if it fails. */
  public static Optional<String> ask(String... command) {
    return ProgramRun.of(List.of(command), Path.of("/"))
        .filter(ProgramRun::succeeded)
        .map(it -> it.output().strip());
  }

  public static String[] asPostgres(String... command) {
    return PostgresUser.command(List.of(command)).toArray(String[]::new);
  }

  public static boolean postgresCanWriteTo(Path directory) {
    return PostgresUser.passes("-w", directory.resolve("."));
  }

  public static void require(List<String> command) {
    ProgramRun.of(command, Path.of("/"))
        .orElseThrow(() ->
            new CliFailure(
                "could not run %s. Check that it is installed.".formatted(command.getFirst())))
        .failure()
        .ifPresent(it -> {
          throw new CliFailure(it);
        });
  }
}
