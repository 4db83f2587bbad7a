package dev.matriarch.app.cli.pause;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code stop-cluster}: the agents do the work, and this command follows it. */
@Command(
    name = "stop-cluster",
    description = {
      "Stop PostgreSQL on all members, the leader's first, without a failover.",
      "It stays down until 'start-cluster', also if the hosts reboot. The agents keep running."
    })
public final class StopClusterCommand extends ChangeCommand {
  @Mixin private final ClusterName clusterName = new ClusterName();
  @Mixin private final Consent consent = new Consent();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Fail if the servers take longer to stop, such as 30 or 2min (default: 5min).")
  private String timeout = "5min";

  @Override
  public Integer call() {
    var limit = Waiting.timeout(timeout);
    try (var agents = agents()) {
      var waiting = new Waiting(out(), Optional.of(limit), agents);
      var cluster = TargetCluster.cluster(agents, clusterName.scopes());
      var mode = TargetCluster.mode(cluster, TargetCluster.settings(agents, List.of()));
      CliFailure.ifRefused(Request.STOP.refusal(mode));
      if (!mode.isStopped()) {
        request(agents, cluster);
      }
      var stopped = waiting.until(agents::members, StopClusterCommand::stillRunning);
      stopped.members().stream()
          .filter(Member::isUnreachable)
          .map(it -> "Warning: %s is unreachable, and was not checked.".formatted(it.name()))
          .forEach(out()::println);
      stopped.conditions().orElse(List.of()).stream()
          .filter(it -> it.code().equals(ConditionCode.UNARCHIVED_WAL.text()))
          .forEach(it -> out().println("Warning: %s.".formatted(it.text())));
      out()
          .println(
              "Success: PostgreSQL is stopped on %s. To start it, run `matriarch start-cluster`."
                  .formatted(names(servers(stopped))));
    }
    return 0;
  }

  private void request(AgentClient agents, ClusterReport cluster) {
    var leader =
        cluster
            .leader()
            .filter(it -> !it.isUnreachable())
            .orElseThrow(() -> refusal("it has no leader. To see why, run `matriarch explain`."));
    cluster.members().stream().filter(it -> !it.isUnreachable()).forEach(this::requireReady);
    var current = TargetCluster.settings(agents, List.of());
    var standbys = servers(cluster).stream().filter(it -> !it.leads()).toList();
    out().println("Cluster %s will be stopped:".formatted(cluster.scope()));
    out().println("  Automatic failover is disabled.");
    out()
        .println(
            "  The leader %s disconnects its clients and shuts down.".formatted(leader.name()));
    if (!standbys.isEmpty()) {
      out().println("  The standbys shut down after it: %s.".formatted(names(standbys)));
    }
    out().println("  PostgreSQL stays down, also after a reboot. No data is deleted.");
    consent.require("Stop the cluster?", "nothing was changed.", out());
    // The agents could not tell the new key from a leftover one, and would drop it.
    var cleaned = Mode.withoutLeftovers(current);
    if (!cleaned.equals(current)) {
      configure(agents, current, cleaned);
      current = TargetCluster.settings(agents, List.of());
    }
    configure(agents, current, Mode.STOPPED.storedIn(current, leader.name()));
  }

  private static void configure(
      AgentClient agents, Map<String, Object> current, Map<String, Object> wanted) {
    var reply = agents.configure(wanted, SettingsChange.version(current));
    if (reply.status() != 200) {
      throw refusal("%s (status %d)".formatted(reply.text(), reply.status()));
    }
  }

  private void requireReady(Member member) {
    if (member.configVersion().isEmpty()) {
      throw refusal("%s runs Patroni. Replace it with an agent first.".formatted(member.name()));
    }
    if (member.procedure().isPresent()) {
      throw refusal(
          "%s is running `matriarch %s`. Wait until it has ended."
              .formatted(member.name(), member.procedure().get()));
    }
  }

  private static CliFailure refusal(String why) {
    return new CliFailure("could not stop the cluster: " + why);
  }

  private static Optional<String> stillRunning(ClusterReport cluster) {
    var leader = cluster.stoppedLeader().flatMap(cluster::member);
    if (leader.filter(it -> !it.isUnreachable()).isEmpty()) {
      return Optional.of("waiting for the leader's agent");
    }
    var running = servers(cluster).stream().filter(it -> !isDown(it)).toList();
    if (running.isEmpty()) {
      return Optional.empty();
    }
    var waiting = "waiting for PostgreSQL to stop on " + names(running);
    return Optional.of(
        cluster.leader().isPresent()
            ? waiting
            : waiting
                + ". A standby that has voted keeps running until there is a leader; to elect one,"
                + " run `matriarch start-cluster`");
  }

  /** A server that is down after a crash recovers its commits at the next start. */
  static boolean isDown(Member member) {
    return Stream.of(PgState.STOPPED, PgState.CRASHED, PgState.START_FAILED)
        .anyMatch(it -> it.text().equals(member.state()));
  }

  /** The reachable members that have a PostgreSQL. */
  static List<Member> servers(ClusterReport cluster) {
    return cluster.members().stream().filter(it -> !it.isUnreachable() && !it.isWitness()).toList();
  }

  static String names(List<Member> members) {
    return String.join(", ", members.stream().map(Member::name).toList());
  }
}
