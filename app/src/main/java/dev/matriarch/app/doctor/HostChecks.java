package dev.matriarch.app.doctor;

import dev.matriarch.app.tls.Credentials;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.postgres.guardian.Watchdog;
import dev.matriarch.postgres.os.ContainerLimits;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The checks of one host, made by its agent or, if that is not running, by the command.
 *
 * @param file the configuration file; empty if variables are the configuration
 * @param tls what the files of {@code cluster.tls} hold
 * @param members as the cluster reports them; empty if no agent answers
 * @param major the cluster's PostgreSQL version, if it is known
 */
public record HostChecks(
    Optional<Path> file,
    AgentSettings settings,
    Optional<Credentials> tls,
    DynamicSettings dynamic,
    List<Member> members,
    Optional<Integer> major) {
  static final String AFTER_START = "Run `matriarch doctor` again after the start.";

  public HostChecks {
    settings = EffectiveRouting.of(settings, dynamic);
  }

  /**
   * Runs the checks inside the agent.
   *
   * @param usesTls whether the agent was started with {@code cluster.tls}
   */
  public HostReport inAgent(TimedChecks checks, boolean usesTls) {
    var peers = Peer.of(settings, members);
    var findings = new ArrayList<>(PortChecks.outgoing(peers));
    findings.add(priority());
    if (ContainerLimits.OWN.hasCpuQuota()) {
      findings.add(
          Check.PRIORITY.warning(
              "the container has a CPU quota, so busy queries also throttle the agent and the"
                  + " guardian",
              "Use cpuset or cpu_shares instead of cpus."));
    }
    return report(checks, findings, peers, AgentUser.OWN, usesTls);
  }

  /**
   * Runs the checks while the agent is not running.
   *
   * @param listen see {@link PortChecks#beforeStart}
   */
  public HostReport beforeStart(AgentUser account, Duration listen) {
    var peers = Peer.of(settings, members);
    var findings = new ArrayList<>(PortChecks.beforeStart(settings, peers, listen));
    findings.add(
        Check.PRIORITY.unknown(
            "the CPU priority was not checked: the agent is not running", AFTER_START));
    return report(new TimedChecks(TimedChecks.LIMIT), findings, peers, account, false);
  }

  private HostReport report(
      TimedChecks checks,
      List<Finding> findings,
      List<Peer> peers,
      AgentUser account,
      boolean usesTls) {
    var running = new ArrayList<Supplier<List<Finding>>>();
    running.add(
        checks.start(
            Check.CERTIFICATES,
            "the certificates",
            () -> CertificateChecks.expiry(tls, settings, Instant.now())));
    running.add(checks.start(Check.DIRECTORIES, "the directories", () -> directories(account)));
    var ofVersion = new ArrayList<Finding>();
    var version = settings.postgresql().flatMap(it -> installation(it, ofVersion));
    running.add(() -> ofVersion);
    settings
        .postgresql()
        .ifPresent(it -> {
          running.add(
              checks.start(
                  Check.LOGINS, "the logins", () -> LoginChecks.of(settings, dynamic, peers)));
          running.add(
              checks.start(
                  Check.CONFIGURATION, "PostgreSQL's settings", () -> server(it, account)));
          running.add(
              checks.start(
                  Check.PGBOUNCER,
                  "PgBouncer",
                  () -> new PgBouncerChecks(settings, dynamic, members).run(it)));
          findings.addAll(
              new PoolChecks(
                      settings.pgBouncer(),
                      dynamic,
                      (int) members.stream().filter(member -> !member.isWitness()).count())
                  .run());
        });
    running.forEach(it -> findings.addAll(it.get()));
    return new HostReport(
        findings.stream().map(it -> it.about(settings.name().value())).toList(),
        version,
        Optional.of(new HostReport.Tls(usesTls, tls.map(Credentials::withoutKey))),
        SharedSettings.of(settings, dynamic));
  }

  private List<Finding> directories(AgentUser account) {
    var findings = new ArrayList<>(new DirectoryChecks(settings, account).run(file));
    findings.addAll(new RootChecks(Path.of("/"), settings, dynamic).run(account));
    findings.addAll(AddressChecks.of(settings.virtualIps(), account));
    return findings;
  }

  private List<Finding> server(PostgresSettings local, AgentUser account) {
    var findings = new ArrayList<>(new ServiceChecks(Path.of("/etc")).run(local));
    findings.add(watchdog(account));
    CertificateChecks.served(local).ifPresent(findings::add);
    findings.addAll(new ArchiveChecks(account).run(local, dynamic, settings.scope()));
    return findings;
  }

  private Optional<String> installation(PostgresSettings local, List<Finding> findings) {
    return switch (new PostgresInstallation(local).findForClone(() -> major)) {
      case PostgresInstallation.Search.Found(var tools) -> {
        var binaries = tools.binaries();
        findings.add(
            Check.VERSIONS.ok(
                "PostgreSQL %s is in %s".formatted(binaries.version(), binaries.directory())));
        yield Optional.of(binaries.version().toString());
      }
      case PostgresInstallation.Search.Missing(var reason) -> {
        findings.add(Check.VERSIONS.error("the agent cannot run PostgreSQL", reason));
        yield Optional.empty();
      }
    };
  }

  private static Finding priority() {
    if (!Priority.isWanted()) {
      return Check.PRIORITY.note(
          "the agent runs at normal CPU priority, so an overloaded host can cause a failover",
          "Unset MATRIARCH_NICE unless that is intended.");
    }
    return Priority.refused().isEmpty()
        ? Check.PRIORITY.ok("the agent has CPU priority, and its memory is locked")
        : Check.PRIORITY.warning(
            "could not " + String.join(" or ", Priority.refused()),
            "Use the shipped systemd unit, or grant the capabilities. An overloaded host can cause"
                + " a failover.");
  }

  /** The device is not opened: that would arm it. */
  private Finding watchdog(AgentUser account) {
    var watchdog = settings.watchdog();
    if (watchdog.mode() == WatchdogSettings.Mode.OFF) {
      return Check.WATCHDOG.ok("watchdog.mode is off");
    }
    var device = watchdog.device();
    if (watchdog.mode() != WatchdogSettings.Mode.REQUIRED
        && dynamic.synchronous().mode() != SyncMode.OFF
        && Files.notExists(device)) {
      return Check.WATCHDOG.ok(
          "there is no %s, which synchronous mode does not need".formatted(device));
    }
    var problem =
        new Watchdog(watchdog)
            .problem(dynamic.ttl())
            .or(() ->
                Optional.of("user %s cannot write to %s".formatted(account.name(), device))
                    .filter(_ -> !account.canWrite(device)));
    if (problem.isEmpty()) {
      return Check.WATCHDOG.ok("%s exists and is writable".formatted(device));
    }
    var hint =
        "Load a driver such as softdog, give the device to the agent's user and check"
            + " watchdog.safety_margin, or set watchdog.mode to off.";
    return watchdog.mode() == WatchdogSettings.Mode.REQUIRED
        ? Check.WATCHDOG.error("this member cannot become the leader: " + problem.get(), hint)
        : Check.WATCHDOG.note("no watchdog is used: " + problem.get(), hint);
  }
}
