package dev.matriarch.app.cli.restart;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects a restart of a member's PostgreSQL by comparing postmaster start times.
 *
 * @param before the start time before the operation; empty if PostgreSQL was not running
 * @param shown the text for each step of a clone
 */
public record ServerStart(
    AgentClient agents, Member member, Optional<String> before, Map<List<?>, String> shown) {
  public static ServerStart of(AgentClient agents, Member member) {
    return new ServerStart(
        agents,
        member,
        agents.status(member).flatMap(AgentReport::postmasterStartTime),
        new HashMap<>());
  }

  /** Why the restart is not complete yet; empty once a new postmaster is running. */
  Optional<String> notRunning() {
    return agents
        .status(member)
        .map(this::notRunning)
        .orElseGet(() -> Optional.of("the agent of %s is unreachable".formatted(member.name())));
  }

  private Optional<String> notRunning(AgentReport status) {
    var started = status.postmasterStartTime();
    if (started.isEmpty()) {
      return Optional.of("%s: %s%s".formatted(member.name(), status.state(), progress(status)));
    }
    return started.equals(before)
        ? Optional.of("%s has not been stopped yet".formatted(member.name()))
        : Optional.empty();
  }

  /** As {@link #notRunning()}, but the standby must also be replicating. */
  public Optional<String> notStreaming() {
    return notRunning()
        .or(() ->
            agents
                .status(member)
                .filter(it -> !it.replicates())
                .map(it -> it.replicationState().orElse("not streaming yet"))
                .map(it -> "%s is running: %s".formatted(member.name(), it)));
  }

  /** Changes only with each tenth, because each change is printed and a clone may take hours. */
  private String progress(AgentReport status) {
    if (status.progress().filter(it -> it.percent().isPresent()).isEmpty()) {
      return "";
    }
    var work = status.progress().get();
    var amount = work.amount();
    var step =
        List.of(
            work.origin(),
            amount.restore(),
            amount.percent() / 10,
            amount.secondsLeft().isPresent());
    return shown.computeIfAbsent(step, _ -> " from %s, %s".formatted(work.origin(), amount.text()));
  }
}
