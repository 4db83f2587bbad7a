package dev.matriarch.actors.event;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.ObjectWriter;
import dev.matriarch.config.json.PlainJson;
import java.util.Optional;

/**
 * An event as a line of JSON. It is ASCII, so that neither a locale nor a torn write affects its
 * encoding.
 */
final class EventLine {
  private static final ObjectWriter ASCII =
      PlainJson.MAPPER.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII);

  private EventLine() {}

  /** With the final newline. */
  static String write(Event event) {
    try {
      return ASCII.writeValueAsString(event.json()) + "\n";
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  static Optional<Event> read(String line) {
    try {
      return Event.parse(PlainJson.MAPPER.readTree(line));
    } catch (JsonProcessingException _) {
      return Optional.empty();
    }
  }
}
