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
 * Restarts one member after the other, the leader last and only after another one leads, unless it
 * is to get lower limits. The cluster has to be well before each step.
 */
public final class RollingRestart {
  private final AgentClient agents;
  private final PrintWriter out;
  private final RestartOrder order;

  /** So many standbys does a commit wait for, or could, before the first step. */
  private final long synchronous;

  private RollingRestart(
      AgentClient agents, PrintWriter out, RestartOrder order, ClusterReport cluster) {
    this.agents = agents;
    this.out = out;
    this.order = order;
    this.synchronous = synchronous(cluster);
  }

  /**
   * Returns when all have been restarted.
   *
   * @param chosen the leader last, if it is one of them
   * @throws CliFailure that says what is not well; members after that one are left alone
   */
  public static void run(
      AgentClient agents,
      PrintWriter out,
      RestartOrder order,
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

  /** A lower limit reaches the primary first, and a higher one the standbys. */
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
      handOver(member);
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
    var end = position(leader, "location").orElse(0L);
    // A standby learns the new limit from the WAL.
    order
        .waiting()
        .until(() ->
            agents.cluster().members().stream()
                .filter(it -> !it.leads() && !it.isWitness())
                .filter(it -> it.isSilent() || position(it, "replayed_location").orElse(0L) < end)
                .map(it -> "%s has not replayed the restart yet".formatted(it.name()))
                .findFirst());
  }

  private Optional<Long> position(Member member, String field) {
    return agents.status(member.agent()).map(it -> it.path("xlog").path(field).asLong());
  }

  /** Why not even the first member may be restarted. */
  static Optional<String> obstacle(ClusterReport cluster, List<Member> chosen) {
    return unwell(cluster)
        .or(() ->
            chosen.stream()
                .filter(it -> it.leads() && !lowersLimits(it))
                .filter(_ -> cluster.members().stream().noneMatch(RollingRestart::mayLead))
                .map(it ->
                    "no other member can replace %s as the leader, so restart it without --rolling"
                        .formatted(it.name()))
                .findFirst());
  }

  private static boolean mayLead(Member member) {
    return !member.leads()
        && !member.isWitness()
        && !member.json().path("tags").path("nofailover").asBoolean(false);
  }

  /** The first thing that is not as it should be. */
  static Optional<String> unwell(ClusterReport cluster) {
    if (cluster.members().stream().noneMatch(Member::leads)) {
      return Optional.of("the cluster has no leader");
    }
    return cluster.members().stream()
        .filter(it -> !it.isWitness())
        .filter(
            it -> it.leads() ? !it.state().equals("running") && !it.replicates() : !it.replicates())
        .map(it ->
            it.isSilent()
                ? "%s is unreachable".formatted(it.name())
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
    awaitAllWell(member.leads() ? start::notRunning : start::notStreaming);
    out.println(
        "  %s is %s again".formatted(member.name(), member.leads() ? "running" : "streaming"));
  }

  /** A primary becomes a standby only by a start: with the switchover it has been restarted. */
  private void handOver(Member leader) {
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
      awaitAllWell(Optional::empty);
      restart(agents.cluster().member(leader.name()).orElseThrow(), "replica");
      return;
    }
    awaitAllWell(start::notStreaming);
    out.println("  %s was restarted and is streaming".formatted(leader.name()));
  }

  private void awaitAllWell(Supplier<Optional<String>> notBack) {
    order
        .waiting()
        .until(() ->
            notBack
                .get()
                .or(() -> {
                  var cluster = agents.cluster();
                  return unwell(cluster)
                      .or(() ->
                          synchronous(cluster) < synchronous
                              ? Optional.of(
                                  "there are fewer synchronous standbys than before the restart")
                              : Optional.empty());
                }));
  }
}
