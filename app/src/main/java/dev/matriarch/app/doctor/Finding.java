package dev.matriarch.app.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.protocol.model.PlainText;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * One result of a check, on one line.
 *
 * @param member empty if it is about the whole cluster
 * @param check a {@link Check}; a newer agent may report others
 * @param hint what to do; empty if nothing is to be done
 */
public record Finding(String member, String check, Status status, String text, String hint) {
  /** In ascending order of urgency. */
  public enum Status {
    OK,
    NOTE,
    /** The check could not be made. */
    UNKNOWN,
    WARNING,
    ERROR;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public Finding {
    member = PlainText.compact(member);
    check = PlainText.compact(check);
    text = PlainText.compact(text);
    hint = PlainText.compact(hint);
  }

  public Finding about(String name) {
    return new Finding(name, check, status, text, hint);
  }

  /**
   * The name by which a warning is acknowledged; other findings have none. It depends on the whole
   * text, so a warning that changes in any way is a new one.
   */
  Optional<String> id() {
    var sum = new CRC32();
    sum.update(text.getBytes(StandardCharsets.UTF_8));
    return Optional.of("%s-%08x".formatted(check, sum.getValue()))
        .filter(_ -> status == Status.WARNING);
  }

  Map<String, String> json() {
    var json = new LinkedHashMap<String, String>();
    json.put("member", member);
    json.put("check", check);
    json.put("status", status.text());
    json.put("finding", text);
    json.put("hint", hint);
    return json;
  }

  static Finding parse(JsonNode json) {
    return new Finding(
        json.path("member").asText(),
        json.path("check").asText(),
        Stream.of(Status.values())
            .filter(it -> it.text().equals(json.path("status").asText()))
            .findFirst()
            .orElse(Status.UNKNOWN),
        json.path("finding").asText(),
        json.path("hint").asText());
  }
}
