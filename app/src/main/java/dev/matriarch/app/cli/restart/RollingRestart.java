package dev.matriarch.app.cli.restart;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.operator.RollingRestartRules;
import dev.matriarch.protocol.operator.RollingRestartRules.Step;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.SlotRow;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Carries out the steps of {@link RollingRestartRules}. */
public final class RollingRestart {
  private final AgentClient agents;
  private final PrintWriter out;
  private final MemberRestart order;

  private final ClusterReport before;
  private final List<SlotRow> slotsBefore;

  private RollingRestart(
      AgentClient agents, PrintWriter out, MemberRestart order, ClusterReport cluster) {
    this.agents = agents;
    this.out = out;
    this.order = order;
    this.before = cluster;
    slotsBefore = agents.slots(cluster.leader().orElseThrow()).orElse(List.of());
  }

  /**
   * Blocks until all chosen members have been restarted.
   *
   * @throws CliFailure at the first failure; the remaining members are not restarted
   */
  public static void run(
      AgentClient agents,
      PrintWriter out,
      MemberRestart order,
      ClusterReport cluster,
      List<Member> chosen) {
    var steps = RollingRestartRules.steps(chosen);
    RollingRestartRules.obstacle(cluster, steps)
        .ifPresent(it -> {
          throw new CliFailure(it + "; no member was restarted");
        });
    var work = new RollingRestart(agents, out, order, cluster);

    for (var step = 0; step < steps.size(); step++) {
      try {
        work.carryOut(steps.get(step));
      } catch (CliFailure failure) {
        var left = steps.subList(step + 1, steps.size()).stream().map(Step::member).toList();
        throw left.isEmpty()
            ? failure
            : new CliFailure(
                "%s; not restarted: %s".formatted(failure.getMessage(), ChosenMembers.names(left)));
      }
    }
  }

  private void carryOut(Step step) {
    switch (step) {
      case Step.RestartReplica(var member) -> restart(member, "replica");
      case Step.SwitchOver(var leader) -> switchOver(leader);
      case Step.RestartPrimary(var leader, var lowered) -> restartInPlace(leader, lowered);
    }
  }

  private void restartInPlace(Member leader, List<String> lowered) {
    out.println(
        "Lowering %s requires restarting the primary in place, without a switchover"
            .formatted(String.join(", ", lowered)));
    restart(leader, "primary");
    // A standby learns the new limit from the WAL.
    var end =
        order
            .waiting()
            .forValue(
                () -> position(leader, AgentReport.LOCATION),
                "the WAL position of %s is not known yet".formatted(leader.name()));
    order
        .waiting()
        .until(() ->
            agents.cluster().members().stream()
                .filter(it -> !it.leads() && !it.isWitness() && !it.lagsOnPurpose())
                .filter(it ->
                    it.isUnreachable()
                        || position(it, AgentReport.REPLAYED_LOCATION).orElse(0L) < end)
                .map(it -> "%s has not replayed the restart yet".formatted(it.name()))
                .findFirst());
    agents.cluster().members().stream()
        .filter(it -> !it.leads() && it.lagsOnPurpose())
        .forEach(it ->
            out.println(
                "  %s replays WAL late. If its restart stays pending, restart it again later"
                    .formatted(it.name())));
  }

  private Optional<Long> position(Member member, String field) {
    return agents.status(member).flatMap(it -> it.position(field));
  }

  private void restart(Member member, String role) {
    out.println("Restarting the %s %s".formatted(role, member.name()));
    var start = ServerStart.of(agents, member);
    var reply = order.onlyFor(role).carryOut(member);
    if (reply.status() != 200) {
      throw new CliFailure(
          "could not restart %s (status %d): %s"
              .formatted(member.name(), reply.status(), reply.text()));
    }
    awaitHealthy(member.leads() ? start::notRunning : start::notStreaming);
    out.println(
        "  %s is %s again%s"
            .formatted(
                member.name(),
                member.leads() ? "running" : "streaming",
                MemberRestart.notes(reply)));
  }

  private void switchOver(Member leader) {
    var isPrimary = leader.isPrimary();
    out.println(
        "Switching over from the leader "
            + leader.name()
            + (isPrimary ? ", which restarts it" : ""));
    order
        .waiting()
        .until(() ->
            RollingRestartRules.slotsNotRecovered(
                slotsBefore, agents.slots(leader).orElse(List.of())));
    var start = ServerStart.of(agents, leader);
    var reply =
        new SlowSwitchover(agents, Kind.SWITCHOVER, Optional.of(leader.name()), out)
            .outcome(
                agents.post(leader, "/switchover", Map.of("leader", leader.name())),
                Optional.empty());
    if (reply.status() != 200) {
      throw new CliFailure(
          "%s was not restarted: Switchover failed, details: %d, %s"
              .formatted(leader.name(), reply.status(), reply.text()));
    }
    out.println("  " + reply.text());
    if (!isPrimary) {
      awaitHealthy(Optional::empty);
      restart(agents.cluster().member(leader.name()).orElseThrow(), "replica");
      return;
    }
    awaitHealthy(start::notStreaming);
    out.println("  %s was restarted and is streaming".formatted(leader.name()));
  }

  private void awaitHealthy(Supplier<Optional<String>> notBack) {
    order
        .waiting()
        .until(() ->
            notBack.get().or(() -> RollingRestartRules.notRecovered(before, agents.members())));
  }
}
