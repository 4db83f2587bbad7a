package dev.matriarch.http.status;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.event.Event;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.text.RequestText;
import java.util.LinkedHashMap;

/**
 * The response to {@code GET /event-log}. Its status is never 503, by which clients recognize
 * Patroni.
 */
public final class EventLogJson {
  public static final String PATH = "/event-log";

  private EventLogJson() {}

  /**
   * The newest events of this member.
   *
   * @param showsRequesters whether the client would be allowed to change the cluster
   */
  public static Answer answer(AgentAccess agent, String rawQuery, boolean showsRequesters) {
    var limit = Query.parse(rawQuery).first("limit");
    if (limit.filter(it -> !it.matches("[1-9]\\d{0,8}")).isPresent()) {
      return Answer.text(400, "limit must be a positive integer of at most 9 digits");
    }
    var events =
        Event.newest(agent.events().all(), limit.map(Integer::parseInt).orElse(Integer.MAX_VALUE));
    var body = new LinkedHashMap<String, Object>();
    body.put("member", agent.identity().name().value());
    // With etcd, /cluster omits a member whose key has expired.
    body.put(
        "unreachable",
        agent.views().get().stream()
            .flatMap(it -> it.unreachable().keySet().stream())
            .map(NodeId::value)
            .toList());
    body.put(
        "requesters_hidden",
        !showsRequesters && events.stream().anyMatch(it -> !it.equals(it.withoutRequester())));
    body.put(
        "events",
        events.stream().map(it -> json(showsRequesters ? it : it.withoutRequester())).toList());
    return Answer.json(200, body);
  }

  private static JsonNode json(Event event) {
    var shown = RequestText.of(event.get("text"));
    return shown.equals(event.get("text")) ? event.json() : event.json().put("display_text", shown);
  }
}
