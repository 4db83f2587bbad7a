package dev.matriarch.http.control;

import dev.matriarch.actors.event.Event;
import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.PlainText;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit log entry of a change request or a refused request.
 *
 * @param who the authenticated user, if any
 * @param from the client's address
 * @param subject what the request names or changes; may be empty
 */
public record AuditEntry(
    String request, Optional<String> who, String from, String subject, Optional<String> reason) {
  /** The logger, whose level cannot be configured. */
  public static final String LOGGER = "dev.matriarch.audit";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

  /** The fields of a body that say what is requested, and hold no secret. */
  private static final List<String> FIELDS =
      List.of(
          "action",
          "step",
          "member",
          "operator",
          "address",
          "leader",
          "candidate",
          "accounts",
          "scheduled_at",
          "schedule",
          "type",
          "force",
          "dry_run");

  private static final int LENGTH_MAX = 300;

  /**
   * The request's reason, from the query string or the body. The body of {@code /config} is not
   * used, because its fields are settings.
   */
  public static Optional<String> reason(String path, String rawQuery, String body) {
    return Query.parse(rawQuery)
        .first("reason")
        .or(() -> path.equals(ControlApi.CONFIG) ? Optional.empty() : ofBody(body))
        .map(AuditEntry::plain)
        .filter(it -> !it.isBlank());
  }

  /** What a request other than for {@code /config} asks for. */
  public static String subject(String body) {
    return RequestJson.read(body) instanceof RequestJson.Read(var json)
        ? FIELDS.stream()
            .filter(json::has)
            .map(it -> it + "=" + json.path(it).toString().replace("\"", ""))
            .collect(Collectors.joining(", "))
        : "";
  }

  private static Optional<String> ofBody(String body) {
    return RequestJson.read(body) instanceof RequestJson.Read(var json)
        ? Optional.of(json.path("reason").asText(""))
        : Optional.empty();
  }

  /** Truncates the text, and replaces characters that could break or reorder the log line. */
  private static String plain(String text) {
    return PlainText.line(Secrets.hidden(text))
        .codePoints()
        .limit(LENGTH_MAX)
        .mapToObj(Character::toString)
        .collect(Collectors.joining())
        .strip();
  }

  public void log(Answer result) {
    LOG.info("{}", text(result));
  }

  /**
   * The text of the response is left out, because it may quote the request's values.
   *
   * @param at when the request arrived, so that it precedes its effects
   */
  public Event event(Instant at, NodeId member, int status, boolean isRefused) {
    var outcome = status < 400 ? "was accepted" : "failed";
    return Event.of(
            at,
            isRefused ? Event.Kind.REQUEST_REFUSED : Event.Kind.REQUEST,
            Severity.NOTE,
            member,
            "%s on %s %s (status %d)"
                .formatted(request, member, isRefused ? "was refused" : outcome, status))
        .with("user", field(who.orElse("")))
        .with("address", from)
        .with("request", field(subject))
        .with("reason", reason.orElse(""));
  }

  /** Only the last field can contain a semicolon, so that a client cannot imitate a field. */
  String text(Answer result) {
    var said =
        result
            .content()
            .filter(it -> it.form() == Answer.Form.TEXT)
            .map(Answer.Content::text)
            .orElse("");
    return "%s requested from %s (%s); result: %s%s%s"
        .formatted(
            field(request),
            from,
            who.map(it -> "authenticated as " + field(it)).orElse("not authenticated"),
            field(result.status() + " " + said),
            subject.isEmpty() ? "" : "; request: " + field(subject),
            reason.map("; reason: "::concat).orElse(""));
  }

  private static String field(String text) {
    return plain(text).replace(';', ',');
  }
}
