package dev.matriarch.app.setup.handback;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * {@code hand-back}: ends this host's membership. Renaming the agent's configuration file is the
 * point of no return. Before it the cluster can still be started, and all steps after it can be
 * repeated without an agent.
 */
@Command(
    name = "hand-back",
    description = {
      "Hand this member's data back to the distribution's PostgreSQL service, and disable the"
          + " agent.",
      "Run it as root on each member, after 'stop-cluster'. The last leader becomes the primary,"
          + " and the others its standbys. No data is deleted."
    },
    mixinStandardHelpOptions = true)
public final class HandBackCommand implements Callable<Integer> {
  private static final String AGENT_UNIT = "matriarch.service";

  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Consent consent = new Consent();

  private final HostPlan plan = new HostPlan(Path.of("/"));
  private final Path file = plan.etc("matriarch/" + MemberFolder.CONFIGURATION);
  private final Path retired = Path.of(file + ".handed-back");

  @Override
  public Integer call() {
    if (!RootAccess.isRoot()) {
      throw new CliFailure("this command changes systemd services. Run it as root.");
    }
    var isMember = Files.exists(file);
    var settings = settings(isMember ? file : retired);
    var server = settings.postgresql().map(_ -> new ReturnedServer(plan, settings));
    if (isMember) {
      leaveCluster(settings, server);
    }
    retireUnits();
    server.ifPresent(ReturnedServer::start);

    var out = spec.commandLine().getOut();
    out.println("%s will leave cluster %s:".formatted(settings.name(), settings.scope()));
    plan.changes().forEach(it -> out.println("  " + it));
    out.println("  No data is deleted.");
    consent.require("Hand this member back?", "nothing was changed.", out);
    try {
      plan.changeFiles();
      out.println(
          "Success: " + server.map(ReturnedServer::verify).orElse("the agent is disabled."));
    } catch (CliFailure e) {
      throw new CliFailure(e.getMessage() + "\nRemove the cause, and run this command again.");
    }
    return 0;
  }

  private AgentSettings settings(Path source) {
    if (Files.notExists(source)) {
      throw new CliFailure(
          "no member is installed on this host: %s does not exist.".formatted(file));
    }
    if (SettingsLoader.load(source) instanceof SettingsResult.Loaded(var settings, _)) {
      return settings;
    }
    throw new CliFailure(
        "%1$s is not valid. To see why, run `matriarch --validate-config %1$s`.".formatted(source));
  }

  private void leaveCluster(AgentSettings settings, Optional<ReturnedServer> server) {
    if (HostPlan.ask("systemctl", "is-active", AGENT_UNIT).isEmpty()) {
      throw new CliFailure(
          "the agent is not running, so the state of the cluster is unknown. Run `systemctl start"
              + " matriarch` first.");
    }
    try (var agents = TargetCluster.agents(new Connection(Optional.of(file), List.of()), spec)) {
      var scopes = List.of(settings.scope());
      var cluster = TargetCluster.cluster(agents, scopes);
      if (cluster.stoppedLeader().isEmpty()) {
        throw new CliFailure("the cluster is not stopped. Run `matriarch stop-cluster` first.");
      }
      var dynamic = DynamicSettingsReader.read(TargetCluster.settings(agents, scopes)).settings();
      server.ifPresent(it -> it.prepare(cluster, dynamic));
    }
    plan.announce("The agent can no longer start: its file becomes %s.".formatted(retired));
    plan.run("mv", "-T", "--backup=numbered", file.toString(), retired.toString());
    plan.run("sync", plan.etc("matriarch").toString());
  }

  /** The timers and the address keepers may also serve the host's other agents. */
  private void retireUnits() {
    var prefix = plan.hasOtherAgents() ? AGENT_UNIT : "matriarch";
    var running =
        Stream.concat(Stream.of(AGENT_UNIT), plan.enabled(prefix).stream()).distinct().toList();
    plan.announce(
        "These units are stopped and disabled: %s.".formatted(String.join(", ", running)));
    // An archive's units are links, which are gone after an earlier attempt.
    var linked =
        DirectoryEntries.names(plan.etc("systemd/system"))
            .filter(it -> it.startsWith(prefix))
            .filter(it -> Files.isSymbolicLink(plan.etc("systemd/system/" + it)));
    running.stream()
        .filter(it -> HostPlan.ask("systemctl", "cat", it).isPresent())
        .forEach(it -> plan.run("systemctl", "stop", it));
    Stream.concat(plan.enabled(prefix).stream(), linked)
        .distinct()
        .forEach(it -> plan.run("systemctl", "disable", it));
  }
}
