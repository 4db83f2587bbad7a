package dev.matriarch.app.setup.install;

import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PostgresShell;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.file.PidFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Retires the systemd services of the PostgreSQL packages, which by default use the port that the
 * agent's PostgreSQL needs. Their data is kept, and Debian's clusters on other ports keep running.
 */
final class PackagedService {
  /** PostgreSQL's own RPMs have one unit for each major version. */
  private static final Pattern UNIT = Pattern.compile("(?m)^postgresql(-[\\d.]+)?\\.service");

  private static final Pattern CLUSTER =
      Pattern.compile("(?m)^([\\d.]+) +(\\w[\\w.-]*) +(\\d+) +(\\w+)");

  /**
   * Without this, a package update stops the server, and ExecStop the one that replaces it in a
   * restart.
   */
  private static final String DETACHED =
      """
      # Matriarch has adopted this unit's server. The unit must neither start nor stop it.
      [Unit]
      ConditionPathExists=!/etc/matriarch/matriarch.yml
      [Service]
      ExecStop=
      KillMode=none
      Restart=no
      RuntimeDirectoryPreserve=yes
      """;

  private final HostPlan plan;
  private final PostgresSettings settings;
  private final List<Runnable> steps = new ArrayList<>();

  /** The units of Debian's clusters on the agent's port. */
  private final List<String> onPort = new ArrayList<>();

  private boolean hasOtherClusters;

  PackagedService(HostPlan plan, PostgresSettings settings) {
    this.plan = plan;
    this.settings = settings;
    var clusters =
        CLUSTER.matcher(
            HostPlan.ask(HostPlan.asPostgres("pg_lsclusters", "--no-header")).orElse(""));
    var startFiles = new ArrayList<Path>();
    while (clusters.find()) {
      if (clusters.group(3).equals("" + settings.port())) {
        onPort.add("postgresql@%s-%s.service".formatted(clusters.group(1), clusters.group(2)));
        startFiles.add(
            plan.etc("postgresql").resolve(clusters.group(1), clusters.group(2), "start.conf"));
      } else {
        hasOtherClusters |= clusters.group(4).equals("online");
      }
    }
    if (hasOtherClusters) {
      startFiles.forEach(it -> steps.add(() -> PostgresShell.replace(it, "manual\n")));
    }
  }

  /** Announces that the services stop, and returns the work. */
  List<Runnable> stopping() {
    var units =
        (hasOtherClusters
                ? onPort.stream()
                : Stream.concat(
                    installed(),
                    onPort.stream().filter(it -> answers("is-enabled", it, "enabled"))))
            .filter(PackagedService::isInUse)
            .toList();
    for (var unit : units) {
      plan.announce(
          ("%s will be stopped and disabled, because the agent runs its own PostgreSQL. The"
               + " service's data is kept, and does not become part of the cluster; for that, use"
               + " init --adopt.")
              .formatted(unit));
      systemctl("disable", unit);
      systemctl("stop", unit);
    }
    if (units.isEmpty()) {
      return List.of();
    }
    // Debian's unit only triggers one unit for each cluster, and does not wait for them.
    onPort.forEach(it -> systemctl("stop", it));
    return List.copyOf(steps);
  }

  /** As {@link #stopping}, for the host of a server that is adopted. Nothing is stopped. */
  List<Runnable> detaching() {
    var own = new TreeSet<>(onPort);
    unitOfPostmaster().ifPresent(own::add);
    if (own.isEmpty() || Files.notExists(Path.of("/run/systemd/system"))) {
      own.clear();
      plan.warn(
          "no systemd unit runs the server. Disable whatever starts it at boot, or there can be two"
              + " primaries.");
    }
    for (var unit : own) {
      var dropIn = plan.etc("systemd/system/%s.d/matriarch.conf".formatted(unit));
      plan.announce("%s will no longer start or stop the server (%s).".formatted(unit, dropIn));
      steps.add(() ->
          HostPlan.require(
              List.of(
                  "sh",
                  "-c",
                  "umask 022; mkdir -p \"${1%/*}\" && printf %s \"$2\" >\"$1\"",
                  "sh",
                  dropIn.toString(),
                  DETACHED)));
      systemctl("daemon-reload");
      systemctl("disable", unit);
    }
    // A unit with a main process runs another server.
    installed()
        .filter(it ->
            !hasOtherClusters
                && !own.contains(it)
                && answers("is-enabled", it, "enabled")
                && mainProcess(it).equals("0"))
        .forEach(it -> {
          plan.announce(it + " will be disabled.");
          systemctl("disable", it);
        });
    return steps;
  }

  /** A server that was started by hand is in the control group of another service. */
  private Optional<String> unitOfPostmaster() {
    var pid =
        HostPlan.textOf(settings.dataDir().resolve(PidFile.NAME))
            .lines()
            .findFirst()
            .filter(it -> it.matches("\\d+"))
            .orElse("0");
    return Pattern.compile("(?m)/(\\w[^/\n]*\\.service)$")
        .matcher(HostPlan.ask("cat", "/proc/%s/cgroup".formatted(pid)).orElse(""))
        .results()
        .map(it -> it.group(1))
        .filter(it ->
            mainProcess(it).equals(pid)
                && HostPlan.ask("cat", "/proc/%s/comm".formatted(pid))
                    .orElse("")
                    .matches("postgres|postmaster"))
        .findFirst();
  }

  private static String mainProcess(String unit) {
    return HostPlan.ask("systemctl", "show", "--value", "--property=MainPID", unit).orElse("");
  }

  /** Empty without systemd. */
  private static Stream<String> installed() {
    return UNIT.matcher(
            HostPlan.ask("systemctl", "list-unit-files", "--no-legend", "--full", "postgresql*")
                .orElse(""))
        .results()
        .map(MatchResult::group);
  }

  private static boolean isInUse(String unit) {
    return answers("is-active", unit, "active")
        || answers("is-enabled", unit, "enabled(-runtime)?");
  }

  private static boolean answers(String question, String unit, String state) {
    return HostPlan.ask("systemctl", question, unit)
        .orElse("")
        .lines()
        .anyMatch(it -> it.matches(state));
  }

  private void systemctl(String... arguments) {
    steps.add(() ->
        HostPlan.require(Stream.concat(Stream.of("systemctl"), Stream.of(arguments)).toList()));
  }
}
