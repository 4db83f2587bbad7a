package dev.matriarch.http.control;

import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.http.exchange.Query;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The audit log entry of a change request.
 *
 * @param who the authenticated user, if any
 * @param from the client's address
 */
public record AuditEntry(
    String request, Optional<String> who, String from, Optional<String> reason) {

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

  private static Optional<String> ofBody(String body) {
    return RequestJson.read(body) instanceof RequestJson.Read(var json)
        ? Optional.of(json.path("reason").asText(""))
        : Optional.empty();
  }

  /** Truncates the text, and replaces characters that could break or reorder the log line. */
  private static String plain(String text) {
    return text.codePoints()
        .limit(LENGTH_MAX)
        .mapToObj(it -> isPlain(it) ? Character.toString(it) : " ")
        .collect(Collectors.joining())
        .strip();
  }

  private static boolean isPlain(int character) {
    return switch (Character.getType(character)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.SURROGATE ->
          false;
      default -> true;
    };
  }

  public String text() {
    return "%s requested from %s (%s)%s"
        .formatted(
            request,
            from,
            who.map("authenticated as "::concat).orElse("not authenticated"),
            reason.map("; reason: "::concat).orElse(""));
  }
}
