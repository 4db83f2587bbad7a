package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** A field of a request's body. Its reader declares an enum of them, which the route accepts. */
public interface BodyField {
  /** That of the enum constant. */
  String name();

  default String key() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** A missing node if the body lacks it. */
  default JsonNode in(JsonNode body) {
    return body.path(key());
  }

  default boolean isIn(JsonNode body) {
    return body.has(key());
  }

  /** Empty if it is missing, null or blank. */
  default Optional<String> textIn(JsonNode body) {
    return Optional.of(in(body).asText("")).filter(it -> !it.isBlank());
  }

  /** What is wrong with the first of these fields that is present, but no boolean. */
  static Optional<String> notBoolean(JsonNode body, BodyField... flags) {
    return Stream.of(flags)
        .filter(it -> it.isIn(body) && !it.in(body).isBoolean())
        .map(it -> "the field %s must be true or false".formatted(it.key()))
        .findFirst();
  }
}
