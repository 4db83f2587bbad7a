package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.ChangeCommand;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import dev.matriarch.app.cli.client.Consent;
import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.MemberNames;
import dev.matriarch.app.cli.restart.Waiting;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code restart-agent}: restarts one agent after the other, the leader's last. */
@Command(
    name = "restart-agent",
    description = {
      "Restart agents, for example after an upgrade. PostgreSQL keeps running.",
      "Restarts one agent at a time, the leader's last, and waits until each is back. There is"
          + " no failover: if the timeouts are too short, the cluster is paused during the restart."
    })
public final class RestartAgentCommand extends ChangeCommand {
  private static final String STARTED = "agent_start_time";
  private static final Duration BACK_WITHIN = Duration.ofMinutes(2);

  @Mixin private final Consent consent = new Consent();
  @Mixin private final MemberNames names = new MemberNames();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var cluster = agents.cluster();
      var chosen = ChosenMembers.agents(cluster, names.get(), ChosenMembers.Role.ANY);
      requireSupport(agents, cluster, chosen);
      consent.requireFor("restart the agents of", chosen, out());
      for (var step = 0; step < chosen.size(); step++) {
        try {
          restart(agents, chosen.get(step), out());
        } catch (CliFailure failure) {
          var left = chosen.subList(step + 1, chosen.size());
          throw left.isEmpty()
              ? failure
              : new CliFailure(
                  "%s\nNot restarted: %s"
                      .formatted(failure.getMessage(), ChosenMembers.names(left)));
        }
      }
    }
    return 0;
  }

  /**
   * Rejects older agents: they cannot restart themselves, and do not wait for a leader whose agent
   * restarts.
   */
  private static void requireSupport(
      AgentClient agents, ClusterReport cluster, List<Member> chosen) {
    var othersMustWait = !cluster.paused() && chosen.stream().anyMatch(Member::leads);
    var old =
        cluster.members().stream()
            .filter(it -> chosen.contains(it) || (othersMustWait && !it.isUnreachable()))
            .filter(it -> !status(agents, it).has(STARTED))
            .toList();
    if (!old.isEmpty()) {
      throw new CliFailure(
          """
          the agents of these members are too old for restart-agent: %s. No agent was restarted.
          Restart each of them once as described in operation/upgrades.md in the manual.\
          """
              .formatted(ChosenMembers.names(old)));
    }
  }

  private static JsonNode status(AgentClient agents, Member member) {
    return agents
        .status(member.agent())
        .orElseThrow(
            () -> new CliFailure("the agent of %s is unreachable".formatted(member.name())));
  }

  private static void restart(AgentClient agents, Member member, PrintWriter out) {
    var before = status(agents, member);
    var leader = agents.cluster().leader().map(Member::name);
    out.println(agents.restartAgent(member.name(), member.agent()));
    try {
      new Waiting(out, Optional.of(BACK_WITHIN)).until(() -> notBack(agents, member, before));
    } catch (CliFailure late) {
      throw new CliFailure(
          "%s. Check the log of %s, and whether `matriarch list` shows a pause."
              .formatted(late.getMessage(), member.name()));
    }
    var version = status(agents, member).path("patroni").path("version").asText();
    out.println("Success: the agent of %s is back, version %s".formatted(member.name(), version));
    var now = agents.cluster().leader().map(Member::name);
    if (leader.isPresent() && !now.equals(leader)) {
      throw new CliFailure(
          "the leader changed from %s to %s during the restart. Check `matriarch history`."
              .formatted(leader.get(), now.orElse("none")));
    }
  }

  /**
   * The state {@code streaming} is not enough, because PostgreSQL streams without its agent. The
   * leader needs this agent's vote before the next one goes away.
   */
  private static Optional<String> notBack(AgentClient agents, Member member, JsonNode before) {
    var status =
        agents
            .status(member.agent())
            .filter(it -> !it.path(STARTED).equals(before.path(STARTED)))
            .filter(it -> !it.path("state").asText().equals("unknown"));
    if (status.isEmpty()) {
      return Optional.of("waiting for the new agent");
    }
    var now = status.get();
    if (now.has("cluster_unlocked") && !before.has("cluster_unlocked")) {
      return Optional.of("waiting for the agent to rejoin the cluster");
    }
    if (before.has("postmaster_start_time") && !now.has("postmaster_start_time")) {
      return Optional.of("waiting for the agent to connect to PostgreSQL");
    }
    return now.has("pause") && !before.has("pause")
        ? Optional.of("waiting for the agent to resume the cluster")
        : Optional.empty();
  }
}
