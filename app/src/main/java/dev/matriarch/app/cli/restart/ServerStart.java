package dev.matriarch.app.cli.restart;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import java.util.Optional;

/**
 * The start of a member's PostgreSQL before something ends it: one after that can be told from it.
 *
 * @param before when it was started; empty: it does not run
 */
public record ServerStart(AgentClient agents, Member member, Optional<String> before) {
  public static ServerStart of(AgentClient agents, Member member) {
    return new ServerStart(
        agents, member, agents.status(member.agent()).flatMap(ServerStart::startedAt));
  }

  /** Why it cannot be said yet that it runs anew; empty: it does. */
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

  /** As {@link #notRunning()}, for a standby that has to receive WAL from its leader, too. */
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

  /** In steps: each is printed, and a copy may take hours. */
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
