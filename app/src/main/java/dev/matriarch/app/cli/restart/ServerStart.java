package dev.matriarch.app.cli.restart;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import java.util.Optional;

/**
 * Detects a restart of a member's PostgreSQL by comparing postmaster start times.
 *
 * @param before the start time before the operation; empty if PostgreSQL was not running
 */
public record ServerStart(AgentClient agents, Member member, Optional<String> before) {
  public static ServerStart of(AgentClient agents, Member member) {
    return new ServerStart(
        agents, member, agents.status(member.agent()).flatMap(ServerStart::startedAt));
  }

  /** Why the restart is not complete yet; empty once a new postmaster is running. */
  Optional<String> notRunning() {
    return agents
        .status(member.agent())
        .map(this::notRunning)
        .orElseGet(() -> Optional.of("the agent of %s is unreachable".formatted(member.name())));
  }

  private Optional<String> notRunning(JsonNode status) {
    var started = startedAt(status);
    if (started.isEmpty()) {
      return Optional.of(
          "%s: %s%s".formatted(member.name(), status.path("state").asText(), progress(status)));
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
                .status(member.agent())
                .filter(it ->
                    !ClusterReport.replicates(
                        it.path("replication_state").asText(), it.path("tags")))
                .map(it -> it.path("replication_state").asText("not streaming yet"))
                .map(it -> "%s is running: %s".formatted(member.name(), it)));
  }

  /**
   * The clone's progress in steps of 10%, because each change is printed and a clone may take
   * hours.
   */
  private static String progress(JsonNode status) {
    var copy = status.path("progress");
    return copy.has("percent")
        ? ", %d %% of %d MB from %s"
            .formatted(
                copy.path("percent").asInt() / 10 * 10,
                copy.path("total_bytes").asLong() / (1024 * 1024),
                copy.path("from").asText())
        : "";
  }

  private static Optional<String> startedAt(JsonNode status) {
    return Optional.of(status.path("postmaster_start_time").asText("")).filter(it -> !it.isEmpty());
  }
}
