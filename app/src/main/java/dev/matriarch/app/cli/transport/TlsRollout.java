package dev.matriarch.app.cli.transport;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.doctor.MemberAgents;
import dev.matriarch.app.doctor.MemberAgents.Agent;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.operator.AgentRolloutRules;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Restarts the agents inside one pause. Meanwhile they form two groups that cannot reach each
 * other. The pause is what makes that safe: a majority has stored it and elects no other leader,
 * and the primary runs without a lease.
 */
record TlsRollout(MemberAgents agents, PrintWriter out) {

  private static final Duration EACH_STEP = Duration.ofMinutes(2);

  /**
   * Executes the plan. A cluster that was already paused stays paused.
   *
   * @throws CliFailure at the first problem; the cluster then stays paused
   */
  void run(TlsPlan plan) {
    var pauses = !agents.cluster().pause();
    if (pauses) {
      pause(true);
    }
    try {
      // An agent that is cut off cannot learn of the pause, and cannot win an election either.
      agents.answering().stream()
          .filter(it -> it.knowsLeader())
          .forEach(it -> await(it, "to apply the pause", status -> status.pause()));
      plan.restarts().forEach(this::restart);
      agents
          .answering()
          .forEach(it -> await(it, "to find the leader", status -> !status.clusterUnlocked()));
      // A restarted agent briefly reports the last known leader before it has reached any member.
      new Waiting(out, Optional.of(EACH_STEP), agents.client()).until(this::unreachable);
      if (pauses) {
        pause(false);
      }
    } catch (CliFailure failure) {
      throw new CliFailure(
          """
          %s
          The cluster stays paused: PostgreSQL keeps running, without automatic failover.
          Fix the cause and run `matriarch apply-tls` again. Then run `matriarch resume`.\
          """
              .formatted(failure.getMessage()));
    }
  }

  private Optional<String> unreachable() {
    return agents.client().cluster().members().stream()
        .filter(Member::isUnreachable)
        .findFirst()
        .map(it -> "waiting for the other agents to reach " + it.name());
  }

  private void pause(boolean on) {
    var current = TargetCluster.settings(agents.client(), List.of());
    var wanted = Mode.withPause(current, on);
    var reply = agents.client().configure(wanted, SettingsChange.version(current));
    if (reply.status() != 200) {
      throw new CliFailure(
          "could not %s the cluster (status %d): %s"
              .formatted(on ? "pause" : "resume", reply.status(), reply.text()));
    }
    out.println(on ? "Paused the cluster" : "Resumed the cluster");
  }

  private void restart(Agent agent) {
    out.println(agents.client().restartAgent(agent.name(), agent.address()));
    var before = agent.status();
    await(
        agent,
        "to restart",
        now -> AgentRolloutRules.notRestarted(before, Optional.of(now)).isEmpty());
  }

  private void await(Agent agent, String what, Predicate<AgentReport> condition) {
    new Waiting(out, Optional.of(EACH_STEP), agents.client())
        .until(() ->
            agents.client().status(agent.address()).filter(condition).isPresent()
                ? Optional.empty()
                : Optional.of("waiting for the agent of %s %s".formatted(agent.name(), what)));
  }
}
