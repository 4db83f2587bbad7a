package dev.matriarch.app.cli;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.MemberNames;
import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.protocol.operator.AgentRolloutRules;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.io.PrintWriter;
import java.time.Duration;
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

  private static final Duration BACK_WITHIN = Duration.ofMinutes(2);

  @Mixin private final Consent consent = new Consent();
  @Mixin private final MemberNames names = new MemberNames();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var cluster = agents.cluster();
      var chosen = ChosenMembers.agents(cluster, names.get(), ChosenMembers.Role.ANY);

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

  private static AgentReport status(AgentClient agents, Member member) {
    return agents
        .status(member)
        .orElseThrow(
            () -> new CliFailure("the agent of %s is unreachable".formatted(member.name())));
  }

  private static void restart(AgentClient agents, Member member, PrintWriter out) {
    var before = status(agents, member);
    var leader = agents.cluster().leader().map(Member::name);
    out.println(agents.restartAgent(member.name(), AgentClient.addressOf(member)));
    try {
      new Waiting(out, Optional.of(BACK_WITHIN), agents)
          .until(() -> AgentRolloutRules.notBack(before, agents.status(member)));
    } catch (CliFailure late) {
      throw new CliFailure(
          "%s. Check the log of %s, and whether `matriarch list` shows a pause."
              .formatted(late.getMessage(), member.name()));
    }
    var version = status(agents, member).version();
    out.println("Success: the agent of %s is back, version %s".formatted(member.name(), version));
    var now = agents.cluster().leader().map(Member::name);
    if (leader.isPresent() && !now.equals(leader)) {
      throw new CliFailure(
          "the leader changed from %s to %s during the restart. Check `matriarch history`."
              .formatted(leader.get(), now.orElse("none")));
    }
  }
}
