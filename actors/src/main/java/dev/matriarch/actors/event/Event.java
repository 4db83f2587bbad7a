package dev.matriarch.actors.event;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Something that has happened in the cluster. Its JSON is the same in the file, the REST API and
 * the command's input.
 *
 * @param id the same on all members that know of the event
 * @param fields kept as text, so that those of a newer agent survive. Each is one line without
 *     secrets
 */
public record Event(String id, Instant at, Map<String, String> fields) {
  private static final Set<String> NEED_LOGIN = Set.of("user", "address", "request", "reason");

  /** With a fixed length, so that times can be sorted as text. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** The values of the field {@code kind}. */
  public enum Kind {
    FAILOVER,
    SWITCHOVER,
    STANDBY_LEADER,
    CONDITION_BEGAN,
    CONDITION_ENDED,
    REQUEST,
    REQUEST_REFUSED,
    WAL_NOT_KEPT,
    SUBSCRIPTION_PROTECTED,
    COMMITS_UNREPLICATED;

    private final String text = name().toLowerCase(Locale.ROOT);
  }

  /** Events that share a limit, in ascending importance. No group displaces another. */
  enum Group {
    REFUSALS(100),
    REQUESTS(500),
    CONDITIONS(1000),
    LEADERS(200);

    final int limit;

    Group(int limit) {
      this.limit = limit;
    }
  }

  public Event {
    at = at.truncatedTo(ChronoUnit.MILLIS);
    fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
  }

  /** An event with a new ID. */
  public static Event of(Instant at, Kind kind, Severity severity, NodeId member, String text) {
    // A UUID would read a device, on a thread that must not block.
    var id = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    return new Event(id, at, Map.of())
        .with("kind", kind.text)
        .with("severity", severity.text())
        .with("member", member.value())
        .with("text", text);
  }

  /** Empty if the value is not an event. */
  public static Optional<Event> parse(JsonNode json) {
    var fields = new LinkedHashMap<String, String>();
    json.forEachEntry((name, value) -> fields.put(name, PlainText.line(value.asText())));
    var at = Optional.ofNullable(fields.remove("at")).flatMap(ScheduledTime::instant);
    return Optional.ofNullable(fields.remove("id"))
        .flatMap(id -> at.map(it -> new Event(id, it, fields)));
  }

  /** The last {@code limit} events by time, oldest first, and each once. */
  public static List<Event> newest(List<Event> events, int limit) {
    var byId = new LinkedHashMap<String, Event>();
    events.forEach(it -> byId.putIfAbsent(it.id(), it));
    return byId.values().stream()
        .sorted(Comparator.comparing(Event::at))
        .skip(Math.max(0, byId.size() - limit))
        .toList();
  }

  /** An empty value is left out. */
  public Event with(String name, String value) {
    var more = new LinkedHashMap<>(fields);
    if (!value.isEmpty()) {
      more.put(name, PlainText.line(DisplayText.shortened(Secrets.hidden(value))));
    }
    return new Event(id, at, more);
  }

  /** Without who asked, for what and why. */
  public Event withoutRequester() {
    var shown = new LinkedHashMap<>(fields);
    shown.keySet().removeAll(NEED_LOGIN);
    return new Event(id, at, shown);
  }

  /** Empty if the event has no such field. */
  public String get(String name) {
    return fields.getOrDefault(name, "");
  }

  public ObjectNode json() {
    var json = JsonNodeFactory.instance.objectNode().put("id", id).put("at", TIME.format(at));
    fields.forEach(json::put);
    return json;
  }

  Group group() {
    if (is(Kind.FAILOVER) || is(Kind.SWITCHOVER) || is(Kind.STANDBY_LEADER)) {
      return Group.LEADERS;
    }
    if (is(Kind.REQUEST_REFUSED)) {
      return Group.REFUSALS;
    }
    return is(Kind.REQUEST) ? Group.REQUESTS : Group.CONDITIONS;
  }

  private boolean is(Kind kind) {
    return get("kind").equals(kind.text);
  }
}
