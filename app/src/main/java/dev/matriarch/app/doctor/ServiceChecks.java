package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.SERVICES;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Looks for services that would start a PostgreSQL in the agent's data directory, or on its port,
 * at the next boot: those of Debian's postgresql-common, those of the RPMs, and Patroni. Also looks
 * for scheduled backups that do not run.
 *
 * @param etc {@code /etc}
 */
record ServiceChecks(Path etc) {
  private static final String ENABLED = "systemd/system/multi-user.target.wants/";
  private static final String TIMERS = "systemd/system/timers.target.wants";
  private static final String DEBIAN_BACKUP =
      "pg_(?:dump|basebackup|receivewal)@([0-9.]+)-(.+)\\.(?:timer|service)";

  List<Finding> run(PostgresSettings settings) {
    var findings = new ArrayList<Finding>();
    try {
      for (var version : directories(etc.resolve("postgresql"))) {
        for (var cluster : directories(version)) {
          var name = version.getFileName() + "-" + cluster.getFileName();
          conflict(name, cluster, settings).ifPresent(findings::add);
        }
      }
    } catch (IOException | UncheckedIOException e) {
      findings.add(
          SERVICES.unknown(
              "could not read Debian's PostgreSQL clusters: " + e,
              "Compare the output of `pg_lsclusters` with postgresql.data_dir and"
                  + " postgresql.listen."));
    }
    for (var unit : enabledPostgresUnits()) {
      try {
        rpmConflict(unit, settings).ifPresent(findings::add);
      } catch (IOException | UncheckedIOException e) {
        findings.add(
            SERVICES.unknown(
                "could not read the settings of %s: %s".formatted(unit, e),
                "Compare its data directory and port with postgresql.data_dir and"
                    + " postgresql.listen."));
      }
    }
    if (isEnabled("patroni")) {
      findings.add(
          SERVICES.warning(
              "patroni.service starts at boot",
              "If it manages the same data directory, run `systemctl disable patroni`."));
    }
    stoppedTimers().ifPresent(findings::add);
    orphanedBackups().ifPresent(findings::add);
    return findings.isEmpty()
        ? List.of(
            SERVICES.ok("neither a packaged service nor Patroni starts this PostgreSQL at boot"))
        : findings;
  }

  /** Debian's backup units need the postgresql.conf of their cluster, which an adoption ends. */
  private Optional<Finding> orphanedBackups() {
    var system = etc.resolve("systemd/system");
    var units =
        names(system, "postgresql@.*\\.wants").stream()
            .flatMap(it -> names(system.resolve(it), DEBIAN_BACKUP).stream())
            .filter(it ->
                Files.notExists(
                    etc.resolve(
                        it.replaceFirst(DEBIAN_BACKUP, "postgresql/$1/$2/postgresql.conf"))))
            .collect(Collectors.joining(" "));
    return units.isEmpty()
        ? Optional.empty()
        : Optional.of(
            SERVICES.warning(
                "these units take no backups, because their Debian cluster no longer exists: "
                    + units,
                "Take those backups in another way, and run `systemctl disable --now %s`."
                    .formatted(units)));
  }

  /** Backup timers that are enabled but stopped, as after a removal of the package. */
  private Optional<Finding> stoppedTimers() {
    var timers = names(etc.resolve(TIMERS), "matriarch-backup-.*\\.timer");
    var show = Stream.of("systemctl", "show", "--property=Id,ActiveState,UnitFileState");
    return !timers.isEmpty()
            && PgCommand.of(Optional.empty(), Stream.concat(show, timers.stream()).toList())
                    .run(AgentUser.TIMEOUT)
                instanceof PgCommand.Result.Exited(_, var units, _)
        ? stoppedTimers(units)
        : Optional.empty();
  }

  /** A masked timer is stopped on purpose. */
  static Optional<Finding> stoppedTimers(String units) {
    var stopped =
        Stream.of(units.split("\n\n"))
            .map(it -> it.lines().toList())
            .filter(
                it -> it.contains("UnitFileState=enabled") && !it.contains("ActiveState=active"))
            .flatMap(List::stream)
            .filter(it -> it.startsWith("Id="))
            .map(it -> it.substring("Id=".length()))
            .collect(Collectors.joining(" "));
    return stopped.isEmpty()
        ? Optional.empty()
        : Optional.of(
            SERVICES.warning(
                "these backup timers are enabled, but not running: " + stopped,
                "Run `systemctl start %s`.".formatted(stopped)));
  }

  private Optional<Finding> conflict(String name, Path cluster, PostgresSettings settings)
      throws IOException {
    var isAutomatic =
        isEnabled("postgresql")
            && last(cluster.resolve("start.conf"), "(\\w+)").orElse("auto").equals("auto");
    var unit = "postgresql@" + name;
    var conf = cluster.resolve("postgresql.conf");
    if (Files.notExists(conf) || !(isAutomatic || isEnabled(unit))) {
      return Optional.empty();
    }
    var hint =
        isAutomatic
            ? ("Set the start mode in %s to `manual` and run `systemctl daemon-reload`, or run"
                    + " `systemctl disable postgresql`.")
                .formatted(cluster.resolve("start.conf"))
            : "Run `systemctl disable %s`.".formatted(unit);
    var data = last(conf, "data_directory[ \\t=]+'([^']*)'").map(Path::of);
    return conflict("Debian's " + unit, data, port(conf).orElse("5432"), hint, settings);
  }

  /** Such a unit names its data directory in PGDATA, and fails to start if that is empty. */
  private Optional<Finding> rpmConflict(String unit, PostgresSettings settings) throws IOException {
    var data = variable(unit, "PGDATA").map(Path::of);
    if (data.isEmpty()) {
      return Optional.empty();
    }
    var conf = data.get().resolve("postgresql.conf");
    if (Files.notExists(conf) && !isSame(data.get(), settings.dataDir())) {
      return Optional.empty();
    }
    var port =
        port(data.get().resolve("postgresql.auto.conf"))
            .orElse(port(conf).orElse(variable(unit, "PGPORT").orElse("5432")));
    return conflict(unit, data, port, "Run `systemctl disable %s`.".formatted(unit), settings);
  }

  private List<String> enabledPostgresUnits() {
    return names(etc.resolve(ENABLED), "postgresql([-@].+)?\\.service");
  }

  /** An environment variable of an enabled unit, after its drop-in files. */
  private Optional<String> variable(String unit, String name) throws IOException {
    var pattern = "Environment=.*\\b" + name + "=\"?([^\\s\"]+)";
    var local = etc.resolve("systemd/system/" + unit);
    var value = last(Files.exists(local) ? local : etc.resolve(ENABLED + unit), pattern);
    var dropIns = local.resolveSibling(unit + ".d");
    for (var file : names(dropIns, ".*\\.conf")) {
      var later = last(dropIns.resolve(file), pattern);
      value = later.isPresent() ? later : value;
    }
    return value;
  }

  private static List<String> names(Path directory, String pattern) {
    return Stream.ofNullable(directory.toFile().list())
        .flatMap(Stream::of)
        .filter(it -> it.matches(pattern))
        .sorted()
        .toList();
  }

  private static Optional<String> port(Path conf) throws IOException {
    return last(conf, "port[ \\t=]+'?(\\d+)");
  }

  private static Optional<Finding> conflict(
      String unit, Optional<Path> data, String port, String hint, PostgresSettings settings)
      throws IOException {
    if (data.isPresent() && isSame(data.get(), settings.dataDir())) {
      return Optional.of(
          SERVICES.error(
              "%s starts PostgreSQL in postgresql.data_dir at boot, which can cause a second primary"
                  .formatted(unit),
              hint));
    }
    return Optional.of(port)
        .filter(Integer.toString(settings.port())::equals)
        .map(_ ->
            SERVICES.error(
                "%s starts another PostgreSQL on port %s at boot".formatted(unit, port), hint));
  }

  private static boolean isSame(Path one, Path other) throws IOException {
    return (Files.exists(one) && Files.exists(other))
        ? Files.isSameFile(one, other)
        : one.normalize().equals(other.normalize());
  }

  private boolean isEnabled(String unit) {
    var link = etc.resolve(ENABLED + unit + ".service");
    return Files.exists(link, LinkOption.NOFOLLOW_LINKS);
  }

  /** The group of the last line that begins with the pattern. */
  private static Optional<String> last(Path file, String pattern) throws IOException {
    if (Files.notExists(file)) {
      return Optional.empty();
    }
    return Pattern.compile("(?m)^[ \\t]*" + pattern)
        .matcher(new String(RootAccess.read(file), StandardCharsets.UTF_8))
        .results()
        .map(it -> it.group(1))
        .reduce((_, later) -> later);
  }

  private static List<Path> directories(Path parent) throws IOException {
    if (!Files.isDirectory(parent)) {
      return List.of();
    }
    try (var entries = Files.list(parent)) {
      return entries.filter(Files::isDirectory).sorted().toList();
    }
  }
}
