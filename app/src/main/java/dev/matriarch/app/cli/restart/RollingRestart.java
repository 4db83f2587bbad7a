package dev.matriarch.app.cli.restart;

import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Restarts one member at a time. The leader comes last and is restarted by a switchover, unless a
 * limit such as {@code max_connections} is being lowered. The cluster must be healthy before each
 * step.
 */
public final class RollingRestart {
  private final AgentClient agents;
  private final PrintWriter out;
  private final MemberRestart order;

  /** The number of synchronous or quorum standbys before the first restart. */
  private final long synchronous;

  private RollingRestart(
      AgentClient agents, PrintWriter out, MemberRestart order, ClusterReport cluster) {
    this.agents = agents;
    this.out = out;
    this.order = order;
    this.synchronous = synchronous(cluster);
  }

  /**
   * Blocks until all chosen members have been restarted.
   *
   * @param chosen with the leader last, if it is included
   * @throws CliFailure at the first failure; the remaining members are not restarted
   */
  public static void run(
      AgentClient agents,
      PrintWriter out,
      MemberRestart order,
      ClusterReport cluster,
      List<Member> chosen) {
    obstacle(cluster, chosen)
        .ifPresent(it -> {
          throw new CliFailure(it + "; no member was restarted");
        });
    var work = new RollingRestart(agents, out, order, cluster);
    var steps = steps(chosen);
    for (var step = 0; step < steps.size(); step++) {
      try {
        work.carryOut(steps.get(step));
      } catch (CliFailure failure) {
        var left = steps.subList(step + 1, steps.size());
        throw left.isEmpty()
            ? failure
            : new CliFailure(
                "%s; not restarted: %s".formatted(failure.getMessage(), ChosenMembers.names(left)));
      }
    }
  }

  /** The restart order: a lowered limit must reach the primary first, a raised one the standbys. */
  private static List<Member> steps(List<Member> chosen) {
    if (chosen.isEmpty() || !lowersLimits(chosen.getLast())) {
      return chosen;
    }
    var leader = chosen.getLast();
    var steps =
        new ArrayList<>(LimitChange.of(leader).raised().isEmpty() ? List.of(leader) : chosen);
    steps.addAll(chosen.subList(0, chosen.size() - 1));
    return steps;
  }

  private static boolean lowersLimits(Member member) {
    return member.role().equals("leader") && !LimitChange.of(member).lowered().isEmpty();
  }

  private void carryOut(Member member) {
    if (lowersLimits(member)) {
      restartInPlace(member);
    } else if (member.leads()) {
      switchOver(member);
    } else {
      restart(member, "replica");
    }
  }

  /** A switchover would not do: every standby runs with the old limit, and keeps it as primary. */
  private void restartInPlace(Member leader) {
    out.println(
        "Lowering %s requires restarting the primary in place, without a switchover"
            .formatted(String.join(", ", LimitChange.of(leader).lowered())));
    restart(leader, "primary");
    // A standby learns the new limit from the WAL.
    var end =
        order
            .waiting()
            .forValue(
                () -> position(leader, "location"),
                "the WAL position of %s is not known yet".formatted(leader.name()));
    order
        .waiting()
        .until(() ->
            agents.cluster().members().stream()
                .filter(it -> !it.leads() && !it.isWitness() && !it.lagsOnPurpose())
                .filter(
                    it -> it.isUnreachable() || position(it, "replayed_location").orElse(0L) < end)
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
    return agents
        .status(member.agent())
        .map(it -> it.path("xlog").path(field).asLong())
        .filter(it -> it > 0);
  }

  /** Why the rolling restart cannot begin; empty if it can. */
  static Optional<String> obstacle(ClusterReport cluster, List<Member> chosen) {
    return healthProblem(cluster)
        .or(() ->
            chosen.stream()
                .filter(it -> it.leads() && !lowersLimits(it))
                .filter(_ -> cluster.members().stream().noneMatch(Member::mayBePromoted))
                .map(it ->
                    "no other member can replace %s as the leader, so restart it without --rolling"
                        .formatted(it.name()))
                .findFirst());
  }

  /** The first health problem of the cluster; empty if it is healthy. */
  static Optional<String> healthProblem(ClusterReport cluster) {
    if (cluster.members().stream().noneMatch(Member::leads)) {
      return Optional.of("the cluster has no leader");
    }
    return cluster.members().stream()
        .filter(it -> !it.isWitness())
        .filter(
            it -> it.leads() ? !it.state().equals("running") && !it.replicates() : !it.replicates())
        .map(it ->
            it.isUnreachable()
                ? "%s is unreachable".formatted(it.name())
                : it.state().equals("running")
                    ? "%s is not streaming".formatted(it.name())
                    : "%s is not healthy (state: %s)".formatted(it.name(), it.state()))
        .findFirst();
  }

  private static long synchronous(ClusterReport cluster) {
    return cluster.members().stream().filter(Member::isSynchronous).count();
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
        "  %s is %s again".formatted(member.name(), member.leads() ? "running" : "streaming"));
  }

  /** Switches over. That restarts a primary; a standby leader needs a separate restart. */
  private void switchOver(Member leader) {
    var isPrimary = leader.role().equals("leader");
    out.println(
        "Switching over from the leader "
            + leader.name()
            + (isPrimary ? ", which restarts it" : ""));
    var start = ServerStart.of(agents, leader);
    var reply =
        agents.post(Optional.of(leader.agent()), "/switchover", Map.of("leader", leader.name()));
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
            notBack
                .get()
                .or(() -> {
                  var cluster = agents.cluster();
                  return healthProblem(cluster)
                      .or(() ->
                          synchronous(cluster) < synchronous
                              ? Optional.of(
                                  "there are fewer synchronous standbys than before the restart")
                              : Optional.empty());
                }));
  }
}
