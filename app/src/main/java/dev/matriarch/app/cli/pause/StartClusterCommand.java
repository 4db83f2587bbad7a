package dev.matriarch.app.cli.pause;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.response.ClusterReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code start-cluster}: ends the pause of a stopped cluster, and waits until it serves again. */
@Command(
    name = "start-cluster",
    description = {
      "Start a cluster after 'stop-cluster', with the same leader, and enable automatic failover.",
      "The agents of that leader and of a majority of the members must be running."
    })
public final class StartClusterCommand extends ChangeCommand {
  /** After a boot, the agents need this long at most to connect to each other. */
  private static final Duration AGENTS_CONNECT = Duration.ofSeconds(15);

  @Mixin private final ClusterName clusterName = new ClusterName();
  @Mixin private final Consent consent = new Consent();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Fail if a step takes longer, such as 30 or 2min (default: 5min).")
  private String timeout = "5min";

  @Override
  public Integer call() {
    var limit = Waiting.timeout(timeout);
    try (var agents = agents()) {
      var waiting = new Waiting(out(), Optional.of(limit), agents);
      var cluster = TargetCluster.cluster(agents, clusterName.scopes());
      var mode = TargetCluster.mode(cluster, TargetCluster.settings(agents, List.of()));
      CliFailure.ifRefused(Request.START.refusal(mode));
      var last = cluster.stoppedLeader().orElseThrow();
      awaitAgent(agents, last);
      out().println("Cluster %s will be started:".formatted(cluster.scope()));
      out().println("  The last leader, %s, starts PostgreSQL and is the leader.".formatted(last));
      out().println("  The other members follow it, and automatic failover is enabled.");
      consent.require("Start the cluster?", "nothing was changed.", out());
      waiting.until(() -> resume(agents));
      var started = waiting.until(agents::members, it -> notServing(agents, it));
      var leader = started.leader().orElseThrow().name();
      if (!leader.equals(last)) {
        out()
            .println(
                "Warning: %1$s was not elected. See `matriarch explain %1$s`.".formatted(last));
      }
      started.members().stream()
          .filter(StartClusterCommand::cannotStart)
          .forEach(it ->
              out()
                  .println(
                      "Warning: %s is not running. See `matriarch list`.".formatted(it.name())));
      out().println("Success: the cluster is running, and %s is the leader".formatted(leader));
    }
    return 0;
  }

  /** The agents would refuse too: that member's PostgreSQL may be running without its agent. */
  private void awaitAgent(AgentClient agents, String last) {
    try {
      new Waiting(out(), Optional.of(AGENTS_CONNECT))
          .until(() ->
              agents.members().member(last).filter(it -> !it.isUnreachable()).isPresent()
                  ? Optional.empty()
                  : Optional.of("the last leader, %s, is unreachable".formatted(last)));
    } catch (CliFailure e) {
      throw new CliFailure(
          "could not start the cluster: %s. Start its host and its agent. If it is lost for good, run `matriarch failover --candidate NAME`, and then this command again."
              .formatted(e.getMessage()));
    }
  }

  /** Returns why not yet: an agent that has just started does not vote for {@code ttl}. */
  private static Optional<String> resume(AgentClient agents) {
    var current = TargetCluster.settings(agents, List.of());
    var reply = agents.configure(Mode.withPause(current, false), SettingsChange.version(current));
    if (reply.status() != 200 && reply.status() != 409 && reply.status() < 500) {
      throw new CliFailure(
          "could not start the cluster: %s (status %d)".formatted(reply.text(), reply.status()));
    }
    return Optional.of("waiting for a majority of the agents: " + reply.text())
        .filter(_ -> reply.status() != 200);
  }

  private static boolean cannotStart(ClusterReport.Member member) {
    return StopClusterCommand.isDown(member) && member.trouble().isPresent();
  }

  private static Optional<String> notServing(AgentClient agents, ClusterReport cluster) {
    if (cluster.pause()
        || agents
            .leaderStatus(cluster)
            .filter(it -> it.hasRole(PgRole.PRIMARY) || it.hasRole(PgRole.STANDBY_LEADER))
            .filter(it -> it.state().equals(PgState.RUNNING.text()))
            .isEmpty()) {
      return Optional.of("waiting for the leader to start PostgreSQL");
    }
    var missing =
        StopClusterCommand.servers(cluster).stream()
            .filter(it -> !it.leads() && !it.replicates() && !cannotStart(it))
            .filter(it -> !Boolean.TRUE.equals(it.tags().get("maintenance")))
            .toList();
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the leader is running; waiting for replication to "
                + StopClusterCommand.names(missing));
  }
}
