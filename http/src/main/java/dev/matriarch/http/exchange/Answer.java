package dev.matriarch.http.exchange;

import dev.matriarch.protocol.operator.RefusalCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * An HTTP response.
 *
 * @param content empty for a bare status line, without the configured extra headers
 * @param headers the headers specific to this response
 */
public record Answer(int status, Optional<Content> content, Map<String, String> headers) {
  /** Carries a {@link RefusalCode}, because the bodies of refusals are Patroni's plain texts. */
  public static final String REFUSAL_HEADER = "X-Matriarch-Refusal";

  public Answer(int status, Optional<Content> content) {
    this(status, content, Map.of());
  }

  public enum Form {
    JSON,
    TEXT,
    PLAIN,
    METRICS
  }

  public record Content(Form form, String text) {}

  public Answer withRefusal(String code) {
    var all = new HashMap<>(headers);
    all.put(REFUSAL_HEADER, code);
    return new Answer(status, content, Map.copyOf(all));
  }

  public static Answer statusOnly(boolean healthy) {
    return new Answer(code(healthy), Optional.empty());
  }

  public static Answer json(int status, Object value) {
    return new Answer(status, Optional.of(new Content(Form.JSON, Json.write(value))));
  }

  public static Answer text(int status, String text) {
    return new Answer(status, Optional.of(new Content(Form.TEXT, text)));
  }

  public static Answer plain(String text) {
    return new Answer(200, Optional.of(new Content(Form.PLAIN, text)));
  }

  public static Answer metrics(String page) {
    return new Answer(200, Optional.of(new Content(Form.METRICS, page)));
  }

  public static int code(boolean healthy) {
    return healthy ? 200 : 503;
  }
}
