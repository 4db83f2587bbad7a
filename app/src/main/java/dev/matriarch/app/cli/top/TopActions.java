package dev.matriarch.app.cli.top;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.restart.SlowSwitchover;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.AgentClient.Reply;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.http.status.Overview;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The actions bound to keys. Each needs a confirmation before its request is sent. */
final class TopActions {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private record Order(String question, Supplier<Reply> send) {}

  private final AgentClient agents;
  private Optional<Order> asked = Optional.empty();
  private volatile Optional<String> outcome = Optional.empty();
  private volatile boolean working;

  /**
   * Starts with no pending action.
   *
   * @param agents a client for the exclusive use of this object, on one thread at a time
   */
  TopActions(AgentClient agents) {
    this.agents = agents;
  }

  /** The pending confirmation prompt, or else the result of the last action. */
  Optional<String> shown() {
    return asked.map(it -> it.question() + " [y/N]").or(() -> outcome);
  }

  /** Handles a key. An unbound key clears the last message. */
  void press(char key, JsonNode picture, String member) {
    if (working) {
      return;
    }
    if (asked.isPresent()) {
      var order = asked.get();
      asked = Optional.empty();
      outcome = Optional.empty();
      if (key == 'y' || key == 'Y') {
        working = true;
        outcome = Optional.of("in progress …");
        Thread.ofVirtual()
            .name("order")
            .start(() -> {
              outcome = Optional.of(sent(order));
              working = false;
            });
      }
      return;
    }
    outcome = Optional.empty();
    asked =
        switch (key) {
          case 'l' -> lead(picture, member);
          case 'r' ->
              Optional.of(
                  new Order(
                      "Restart PostgreSQL on %s?".formatted(member),
                      () ->
                          toMember(picture, member, "/restart", unlessPromoted(picture, member))));
          case 'c' ->
              Optional.of(
                  new Order(
                      "Reinitialize %s from the leader?".formatted(member),
                      () -> toMember(picture, member, "/reinitialize", Map.of())));
          case 'p' -> Optional.of(pause(picture));
          default -> Optional.empty();
        };
  }

  private String sent(Order order) {
    try {
      var _ = agents.cluster(); // finds a reachable agent for the request
      var reply = order.send().get();
      if (reply.isRefusedWith(RefusalCode.NO_RESULT_YET)) {
        return reply.text();
      }
      return reply.status() < 300
          ? "done: " + reply.text().lines().findFirst().orElse("")
          : "rejected: %s (status %d)".formatted(reply.text(), reply.status());
    } catch (CliFailure failure) {
      return String.valueOf(failure.getMessage());
    }
  }

  private Optional<Order> lead(JsonNode picture, String member) {
    var leader = picture.path("lease").path("holder").asText();
    if (leader.isEmpty() || leader.equals(member)) {
      outcome = Optional.of("select a standby with ↑ and ↓ first");
      return Optional.empty();
    }
    return Optional.of(
        new Order(
            "Switch over to %s, demoting %s?".formatted(member, leader),
            () -> switchOver(leader, member)));
  }

  /** The screen shows the progress among the conditions. */
  private Reply switchOver(String leader, String member) {
    var reply =
        agents.post(Optional.empty(), "/switchover", Map.of("leader", leader, "candidate", member));
    var silent = new PrintWriter(Writer.nullWriter());
    return new SlowSwitchover(agents, Kind.SWITCHOVER, Optional.of(leader), silent)
        .outcome(reply, Optional.of(member));
  }

  /** A standby may become the leader while the question is shown. */
  private static Map<String, String> unlessPromoted(JsonNode picture, String member) {
    return picture.at("/lease/holder").asText().equals(member)
        ? Map.of()
        : Map.of("role", "replica");
  }

  private Reply toMember(JsonNode picture, String member, String path, Map<String, String> body) {
    for (var it : Overview.membersIn(picture)) {
      if (it.name().equals(member) && it.apiUrl().isPresent()) {
        return agents.post(Connection.address(it.apiUrl().get()), path, body, TIMEOUT);
      }
    }
    throw new CliFailure("the REST API address of %s is unknown".formatted(member));
  }

  private Order pause(JsonNode picture) {
    var isPaused = Overview.clusterIn(picture).filter(ClusterReport::pause).isPresent();
    return new Order(
        isPaused ? "Resume the cluster?" : "Pause the cluster? This disables automatic failover.",
        () -> {
          var settings = TargetCluster.settings(agents, List.of());
          var reply =
              agents.configure(
                  Mode.withPause(settings, !isPaused), SettingsChange.version(settings));
          return reply.status() == 200
              ? new Reply(200, isPaused ? "the cluster is resumed" : "the cluster is paused")
              : reply;
        });
  }
}
