package dev.matriarch.app.setup.handback;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.host.AgentState;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.response.ClusterReport;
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
 * {@code hand-back}: ends this host's membership. The cluster can be started until it has the mark
 * {@link Mode#HANDING_BACK}. Then the agent's configuration file is renamed, and all later steps
 * can be repeated without an agent.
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
  private final Path retired = file.resolveSibling(MemberFolder.HANDED_BACK);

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
    plan.announce(
        "The agent's state in %s is renamed, with the time as a suffix."
            .formatted(settings.cluster().dataDir()));
    plan.add(AgentState.of(settings)::moveMembershipAside);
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
    try (var agents = agents()) {
      var scopes = List.of(settings.scope());
      var cluster = TargetCluster.cluster(agents, scopes);
      var config = TargetCluster.settings(agents, scopes);
      var mode = TargetCluster.mode(cluster, config);
      CliFailure.ifRefused(Request.HAND_BACK.refusal(mode));
      cluster.members().forEach(HandBackCommand::requireIdle);
      var dynamic = DynamicSettingsReader.read(config).settings();

      server.ifPresent(it -> it.prepare(cluster, dynamic, mode.isHandingBack()));
      if (mode != Mode.HANDED_BACK) {
        planMark(cluster);
      }
      if (dynamic.standbyCluster().isPresent()) {
        plan.announce(
            "This is a standby cluster: %s keeps following the source until you promote it with pg_promote()."
                .formatted(cluster.stoppedLeader().orElseThrow()));
      }
    }
    plan.announce("The agent can no longer start: its file becomes %s.".formatted(retired));
    plan.run("mv", "-T", "--backup=numbered", file.toString(), retired.toString());
    plan.run("sync", plan.etc("matriarch").toString());
  }

  /** A restore that is already replacing the data would end the stop. */
  private static void requireIdle(ClusterReport.Member member) {
    if (member.procedure().isPresent()) {
      throw new CliFailure(
          "%s is running `matriarch %s`. Wait until it has ended."
              .formatted(member.name(), member.procedure().get()));
    }
  }

  private AgentClient agents() {
    return TargetCluster.agents(new Connection(Optional.of(file), List.of()), spec);
  }

  private void planMark(ClusterReport cluster) {
    var leader = cluster.stoppedLeader().orElseThrow();
    if (cluster.member(leader).filter(ClusterReport.Member::isRunning).isPresent()) {
      throw new CliFailure(
          "PostgreSQL is still running on %s. Wait until its agent has stopped it."
              .formatted(leader));
    }
    plan.announce(
        "The cluster can never be started again, and only %s can be the primary."
            .formatted(leader));
    cluster.members().stream()
        .filter(ClusterReport.Member::isUnreachable)
        .map(it -> "%s is unreachable, and may have to be rebuilt.".formatted(it.name()))
        .forEach(plan::announce);
    plan.add(() -> {
      try (var agents = agents()) {
        mark(agents, leader, Mode.HANDING_BACK);
        mark(agents, leader, Mode.HANDED_BACK);
      }
    });
  }

  /** The first step ends all failovers, so the second sees the final leader. */
  private static void mark(AgentClient agents, String leader, Mode step) {
    var current = TargetCluster.settings(agents, List.of());
    if (!agents.cluster().stoppedLeader().equals(Optional.of(leader))) {
      throw new CliFailure("the cluster has changed since the plan was made.");
    }
    if (Mode.of(current).includes(step)) {
      return;
    }
    var wanted = step.storedIn(current, leader);
    var reply = agents.configure(wanted, SettingsChange.version(current));
    if (reply.status() != 200) {
      throw new CliFailure(
          "could not record the hand-back in the cluster: %s (status %d)%nThe first hand-back needs a leader and a quorum. %s"
              .formatted(
                  reply.text(),
                  reply.status(),
                  Mode.of(current).isHandingBack()
                      ? "If there is no leader, run `matriarch failover --candidate %s`."
                          .formatted(leader)
                      : "If there is no leader, run `matriarch start-cluster`, and stop the cluster"
                          + " again."));
    }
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
