package dev.matriarch.app.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.event.Event;
import dev.matriarch.http.status.EventLogJson;
import dev.matriarch.postgres.os.BackgroundTask;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The event logs of all members. Several members may have the same event.
 *
 * @param missing by member, why its log could not be read
 * @param hidesRequesters whether a member requires a login to show who sent a request
 */
public record MemberEvents(
    List<Event> events, SortedMap<String, String> missing, boolean hidesRequesters) {
  private static final String UNREACHABLE = "it is unreachable";

  /**
   * Asks all members at once, even those that the first agent cannot reach.
   *
   * @throws CliFailure if no member's log could be read
   */
  public static MemberEvents read(AgentClient agents) {
    var members = agents.members().members();
    var answers = new TreeMap<String, CompletableFuture<AgentClient.Answer>>();
    // The given address may be a tunnel or proxy, and the only one that works.
    if (ask(agents, agents.addresses().getFirst()) instanceof AgentClient.Answer.Received first
        && first.body().has("events")) {
      answers.put(first.body().path("member").asText(), CompletableFuture.completedFuture(first));
    }
    for (var member : members) {
      answers.computeIfAbsent(
          member.name(),
          _ ->
              CompletableFuture.supplyAsync(
                  () -> ask(agents, member.apiUrl().orElse("")),
                  BackgroundTask.executor("events")));
    }
    var logs = new ArrayList<JsonNode>();
    var missing = new TreeMap<String, String>();
    answers.forEach((name, answer) -> {
      switch (answer.join()) {
        case AgentClient.Answer.Received(var body) when body.has("events") -> logs.add(body);
        case AgentClient.Answer.Failed failed when !failed.hasStatus(503) ->
            missing.put(name, failed.why());
        case AgentClient.Answer.Received _, AgentClient.Answer.Failed _ ->
            missing.put(name, "it runs Patroni, which records none.");
      }
    });
    if (logs.isEmpty()) {
      throw new CliFailure(
          missing.entrySet().stream()
              .map(it -> "\n  %s: %s".formatted(it.getKey(), it.getValue()))
              .collect(Collectors.joining("", "could not read the events of any member:", "")));
    }
    logs.stream()
        .flatMap(it -> it.path("unreachable").valueStream())
        .map(JsonNode::asText)
        .filter(it -> !answers.containsKey(it))
        .forEach(it -> missing.put(it, UNREACHABLE));
    return new MemberEvents(
        logs.stream()
            .flatMap(it -> it.path("events").valueStream())
            .flatMap(it -> Event.parse(it).stream())
            .toList(),
        missing,
        logs.stream().anyMatch(MemberEvents::isRedacted));
  }

  private static AgentClient.Answer ask(AgentClient agents, String url) {
    try {
      return url.isEmpty()
          ? new AgentClient.Answer.Failed(UNREACHABLE, false)
          : ask(agents, Connection.address(url));
    } catch (CliFailure e) {
      return new AgentClient.Answer.Failed(String.valueOf(e.getMessage()), false);
    }
  }

  private static AgentClient.Answer ask(AgentClient agents, URI agent) {
    return agents.reveal(agent, EventLogJson.PATH, MemberEvents::isRedacted);
  }

  private static boolean isRedacted(JsonNode log) {
    return log.path("requesters_hidden").asBoolean();
  }
}
