package dev.matriarch.app.doctor;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.postgres.os.PosixCalls;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * {@code doctor}: each running agent checks its host, and the command checks this one if needed.
 */
@Command(
    name = "doctor",
    description = {
      "Check a running cluster, or a host before its first start. Makes no changes.",
      "Exit status: 0 if there is no error, otherwise 1."
    })
public final class DoctorCommand extends ClusterCommand {
  private static final int LISTEN_MAX_SECONDS = 3600;

  @Mixin private final FormatOption format = new FormatOption();

  @Option(
      names = {"-v", "--verbose"},
      description = "Also show each check that passed.")
  private boolean verbose;

  @Option(
      names = "--strict",
      description =
          "Also exit with status 1 on a warning that is not acknowledged, or if a check could not"
              + " be performed.")
  private boolean strict;

  @Option(
      names = "--listen",
      paramLabel = "SECONDS",
      description =
          "Before the first start: listen on this member's ports for SECONDS, and try to"
              + " connect to the other members. Run it on all hosts at the same time.")
  private int listenSeconds;

  @Option(
      names = "--user",
      paramLabel = "USER",
      description =
          "Before the first start: the user that the agent will run as (default for root:"
              + " postgres).")
  private Optional<String> user = Optional.empty();

  @Override
  public Integer call() {
    if (listenSeconds < 0 || listenSeconds > LISTEN_MAX_SECONDS) {
      throw new ParameterException(
          spec.commandLine(),
          "--listen must be between 0 and %d seconds".formatted(LISTEN_MAX_SECONDS));
    }
    var source = source();
    var findings = new ArrayList<Finding>();
    Optional<AgentClient> client = Optional.empty();
    Optional<MemberAgents> agents = Optional.empty();
    Optional<AcknowledgedWarnings> acknowledged;
    try {
      try {
        client = Optional.of(agents());
        agents = client.map(MemberAgents::find);
      } catch (CliFailure failure) {
        if (source.isEmpty()) {
          throw failure;
        }
        findings.add(
            Check.CLUSTER.unknown(
                "the cluster was not checked: " + failure.getMessage(),
                "That is expected before the first start. Otherwise check `systemctl status"
                    + " matriarch`, or the container's log."));
      }
      findings.addAll(examine(source, agents));
      acknowledged = agents.flatMap(MemberAgents::settings).map(AcknowledgedWarnings::in);
    } finally {
      client.ifPresent(AgentClient::close);
    }
    var diagnosis = new Diagnosis(findings, acknowledged);
    out().println(diagnosis.render(format.get(), verbose));
    return diagnosis.fails(strict) ? 1 : 0;
  }

  private Optional<ConfigurationSource> source() {
    try {
      return Optional.of(TargetCluster.agentFile(connection, spec));
    } catch (CliFailure none) {
      return Optional.empty();
    }
  }

  private List<Finding> examine(
      Optional<ConfigurationSource> source, Optional<MemberAgents> agents) {
    var reports = new TreeMap<String, HostReport>();
    agents.ifPresent(it -> reports.putAll(it.reports()));
    // A file without a member name may be meant only for the command line client.
    var local =
        source
            .flatMap(DoctorCommand::memberName)
            .or(() -> Optional.of("(unnamed)").filter(_ -> agents.isEmpty()))
            .filter(name -> agents.filter(it -> it.answers(name)).isEmpty());
    local.ifPresent(name -> reports.put(name, thisHost(source.orElseThrow(), name, agents)));
    return ClusterChecks.all(reports, agents, local);
  }

  /** Reads the member name, even from a configuration that is otherwise invalid. */
  private static Optional<String> memberName(ConfigurationSource source) {
    var ignored = new Findings();
    return source.read(ignored).flatMap(it -> new Section("", it, ignored).textAt("name"));
  }

  private HostReport thisHost(
      ConfigurationSource source, String name, Optional<MemberAgents> agents) {
    var findings = new ArrayList<>(ConfigurationFindings.of(source));
    var report = HostReport.of(List.of());
    if (AgentFile.read(source) instanceof AgentFile.Usable file) {
      var settings = file.settings();
      var own = agents.filter(it -> it.cluster().scope().equals(settings.scope()));
      if (agents.isPresent() && own.isEmpty()) {
        findings.add(
            Check.CONFIGURATION.error(
                "scope is %s, but the agents belong to the cluster %s"
                    .formatted(settings.scope(), agents.get().cluster().scope()),
                "Correct scope or the addresses in %s.".formatted(source)));
      }
      var dynamic = own.flatMap(MemberAgents::settings).orElse(settings.bootstrap().dcs());
      report =
          new HostChecks(
                  source.path(),
                  settings,
                  file.tls().map(AgentTls::credentials),
                  DynamicSettingsReader.read(dynamic).settings(),
                  own.map(it -> it.cluster().members()).orElse(List.of()),
                  own.flatMap(MemberAgents::major))
              .beforeStart(account(), Duration.ofSeconds(listenSeconds));
      if (Files.exists(AgentFile.voterFile(settings))) {
        findings.add(
            Check.AGENT.found(
                agents.isEmpty() ? Finding.Status.ERROR : Finding.Status.WARNING,
                "the agent has run on this host before, but is not responding",
                "Check the agent's log, and `systemctl status matriarch` or its container."));
      }
    } else {
      findings.add(
          Check.AGENT.unknown(
              "the host was not checked: its configuration is invalid", "Correct it first."));
    }
    return report.and(findings.stream().map(it -> it.about(name)).toList());
  }

  private AgentUser account() {
    var name =
        user.or(() -> Optional.of("postgres").filter(_ -> PosixCalls.effectiveUser() == 0))
            .filter(it -> !it.equals(System.getProperty("user.name")));
    var account = new AgentUser(name);
    if (!account.isUsable()) {
      throw new CliFailure(
          "could not run the checks as user %s. Run the command as root, and name an existing user with --user."
              .formatted(name.orElse("")));
    }
    return account;
  }
}
