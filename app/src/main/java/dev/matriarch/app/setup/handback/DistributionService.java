package dev.matriarch.app.setup.handback;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PostgresShell;
import dev.matriarch.postgres.conf.ConfLocation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The service of the distribution's PostgreSQL package that takes over a member's data. */
sealed interface DistributionService {

  /** The unit that runs the server. */
  String unit();

  /** The unit that must be enabled for that. */
  String atBoot();

  /** Where the service expects {@code postgresql.conf}, and operators the access rules. */
  Path directory();

  /** What it needs in {@code postgresql.conf}. */
  Map<String, String> parameters();

  /** Adds a step that fails if the service's own programs could not read this file. */
  void check(HostPlan plan, Path configuration);

  /** The units of other servers that are running on the port, as far as the packages know them. */
  List<String> runningRivals();

  /** Adds the steps that make this the only server on its port at boot. They can be repeated. */
  void register(HostPlan plan);

  /**
   * The service for data of this major version.
   *
   * @throws CliFailure if the host has none
   */
  static DistributionService of(
      HostPlan plan, ConfLocation place, int major, String scope, int port) {
    var layout = HostLayout.ofThisHost();
    var missing =
        new CliFailure(
            "the data needs PostgreSQL %d, for which this host has no service. Install the package %s."
                .formatted(major, layout.serverPackage(major)));
    return switch (layout) {
      case DEBIAN -> {
        if (!Files.exists(Path.of("/usr/lib/postgresql/" + major, "bin/postgres"))) {
          throw missing;
        }
        var listing =
            PostgresShell.run("list Debian's clusters", "pg_lsclusters --no-header", "", List.of());
        yield Debian.of(plan.etc("postgresql"), listing, place.dataDir(), major, scope, port);
      }
      case RED_HAT -> {
        // PostgreSQL's own RPMs have a unit for each version, and Red Hat's have one version.
        var own = "postgresql-%d.service".formatted(major);
        if (HostPlan.ask("systemctl", "cat", own).isPresent()) {
          yield new RedHat(own, place.dataDir(), place.directory());
        }
        yield HostPlan.ask("/usr/bin/postgres", "--version")
            .filter(it -> it.contains("(PostgreSQL) %d.".formatted(major)))
            .map(_ -> new RedHat("postgresql.service", place.dataDir(), place.directory()))
            .orElseThrow(() -> missing);
      }
    };
  }

  /**
   * Checks that a unit can take over the data. The RPMs have one for all servers of a version.
   *
   * @param shown its properties {@code LoadState} and {@code MainPID}
   * @param ownPid the postmaster of the member's data, if an earlier attempt has started it
   * @throws CliFailure if it is masked, or runs another server
   */
  static void requireFree(String unit, String shown, Optional<String> ownPid) {
    for (var line : shown.lines().toList()) {
      if (line.equals("LoadState=masked")) {
        throw new CliFailure("%1$s is masked. Run `systemctl unmask %1$s` first.".formatted(unit));
      }
      if (line.matches("MainPID=[1-9]\\d*") && !line.equals("MainPID=" + ownPid.orElse(""))) {
        throw new CliFailure(
            "%s is running another server. Stop it, or give that server its own unit."
                .formatted(unit));
      }
    }
  }

  /**
   * Checks that the stopped server could start on its port.
   *
   * @param listenAddresses as in {@code postgresql.conf}
   * @throws CliFailure if another process has the port
   */
  default void requireFreePort(String listenAddresses, int port) {
    // Even on other addresses, a rival has the Unix socket.
    var rivals = runningRivals();
    if (!rivals.isEmpty()) {
      throw new CliFailure(
          "another PostgreSQL server is running on port %d. Run `systemctl stop %s` first."
              .formatted(port, String.join(" ", rivals)));
    }
    for (var host : listenAddresses.split(",", -1)) {
      try (var socket = new ServerSocket()) {
        socket.bind(
            host.equals("*") ? new InetSocketAddress(port) : new InetSocketAddress(host, port));
      } catch (IOException e) {
        // PostgreSQL also starts without an address that the host lacks, such as the virtual IP.
        if (host.matches("\\*|0\\.0\\.0\\.0|::") || HostAddresses.include(host)) {
          throw new CliFailure(
              "could not bind to port %d of %s: %s. Stop the process that `ss -ltnp` shows for it."
                  .formatted(port, host, e.getMessage()));
        }
      }
    }
  }

  /**
   * A cluster of postgresql-common.
   *
   * @param rivals its other clusters on the same port
   * @param freePort the first of the ports that no cluster has
   */
  record Debian(Path etc, int major, String name, Path dataDir, List<Listed> rivals, int freePort)
      implements DistributionService {
    private static final Pattern ROW =
        Pattern.compile("(?m)^([\\d.]+) +(\\S+) +(\\d+) +(\\S+) +\\S+ +(.*)$");

    /**
     * A row of {@code pg_lsclusters}.
     *
     * @param paths the data directory and the log file
     */
    record Listed(String version, String name, int port, String status, String paths) {
      boolean has(Path dataDir) {
        return paths.startsWith(dataDir + " ");
      }
    }

    static Debian of(Path etc, String listing, Path dataDir, int major, String scope, int port) {
      var all =
          ROW.matcher(listing)
              .results()
              .map(it ->
                  new Listed(
                      it.group(1),
                      it.group(2),
                      Integer.parseInt(it.group(3)),
                      it.group(4),
                      it.group(5)))
              .toList();
      var ofVersion = all.stream().filter(it -> it.version().equals("" + major)).toList();
      // systemd would read a hyphen in the name as a slash.
      var unused =
          Stream.of(scope, "matriarch")
              .filter(it -> it.matches("\\w+"))
              .filter(name -> ofVersion.stream().noneMatch(it -> it.name().equals(name)));
      var name =
          Stream.concat(ofVersion.stream().filter(it -> it.has(dataDir)).map(Listed::name), unused)
              .findFirst()
              .orElseThrow(() ->
                  new CliFailure(
                      "Debian's cluster %d/matriarch has other data. Rename it with pg_renamecluster."
                          .formatted(major)));
      var rivals =
          all.stream()
              .filter(it -> it.port() == port)
              .filter(it -> !(ofVersion.contains(it) && it.name().equals(name)))
              .toList();
      var freePort = all.stream().mapToInt(Listed::port).reduce(port, Math::max) + 1;
      return new Debian(etc, major, name, dataDir, rivals, freePort);
    }

    @Override
    public String unit() {
      return "postgresql@%d-%s.service".formatted(major, name);
    }

    @Override
    public String atBoot() {
      return "postgresql.service";
    }

    @Override
    public Path directory() {
      return etc.resolve("" + major, name);
    }

    @Override
    public Map<String, String> parameters() {
      return Map.of(
          "data_directory", dataDir.toString(),
          "external_pid_file", "/var/run/postgresql/%d-%s.pid".formatted(major, name));
    }

    /** Debian has its own parser, which rejects some valid values, such as {@code .9}. */
    @Override
    public void check(HostPlan plan, Path configuration) {
      plan.add(() ->
          PostgresShell.run(
              "load the new configuration with Debian's tools (try quotes around the value)",
              "pg_conftool \"$1\" show data_directory",
              "",
              List.of(configuration.toString())));
    }

    @Override
    public List<String> runningRivals() {
      return rivals.stream()
          .filter(it -> it.status().startsWith("online"))
          .map(it -> "postgresql@%s-%s".formatted(it.version(), it.name()))
          .toList();
    }

    @Override
    public void register(HostPlan plan) {
      var port = freePort;
      for (var rival : rivals) {
        plan.announce(
            "Debian's unused cluster %s/%s is moved to port %d, and does not start at boot."
                .formatted(rival.version(), rival.name(), port));
        start(plan, etc.resolve(rival.version(), rival.name()), "manual");
        plan.run(
            HostPlan.asPostgres(
                "pg_conftool", rival.version(), rival.name(), "set", "port", "" + port++));
      }
      start(plan, directory(), "auto");
    }

    private static void start(HostPlan plan, Path cluster, String mode) {
      var script = "umask 022; echo \"$2\" >\"$1\"";
      plan.run(HostPlan.asPostgres("sh", "-c", script, "sh", cluster + "/start.conf", mode));
    }
  }

  /** A unit that takes its data directory from {@code PGDATA}. */
  record RedHat(String unit, Path dataDir, Path directory) implements DistributionService {
    @Override
    public String atBoot() {
      return unit;
    }

    @Override
    public Map<String, String> parameters() {
      return Map.of();
    }

    @Override
    public void check(HostPlan plan, Path configuration) {
      // Only PostgreSQL reads the file.
    }

    @Override
    public List<String> runningRivals() {
      return List.of();
    }

    @Override
    public void register(HostPlan plan) {
      // Drop-ins apply in the order of their names, and the operator's is override.conf.
      var dropIn = plan.etc("systemd/system/%s.d/pgdata.conf".formatted(unit));
      var quoted = dataDir.toString().replaceAll("[\"\\\\]", "\\\\$0").replace("%", "%%");
      plan.announce("%s sets the data directory of that service.".formatted(dropIn));
      plan.add(() ->
          new PrivateFiles()
              .putPublic(dropIn, "[Service]\nEnvironment=\"PGDATA=%s\"\n".formatted(quoted))
              .write());
    }
  }
}
