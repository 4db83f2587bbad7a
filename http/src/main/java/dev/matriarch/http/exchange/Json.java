package dev.matriarch.http.exchange;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import com.fasterxml.jackson.databind.ObjectWriter;
import dev.matriarch.replacement.ResponseJson;
import java.io.IOException;

/**
 * Writes JSON on one line with a blank after each comma and colon, ASCII only: scripts search the
 * answers for text like {@code "role": "primary"}.
 */
public final class Json {
  private static final ObjectWriter WRITER =
      ResponseJson.MAPPER.writer(new Spaced()).with(JsonWriteFeature.ESCAPE_NON_ASCII);

  private Json() {}

  /**
   * Response records, maps, lists, texts, numbers, booleans and null; keys in the maps' own order.
   */
  public static String write(Object value) {
    try {
      return WRITER.writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("not writable as JSON: " + value, e);
    }
  }

  /** One line, with a space after commas and colons: scripts search for {@code "role": "..."}. */
  public static final class Spaced extends MinimalPrettyPrinter {
    @Override
    public void writeObjectFieldValueSeparator(JsonGenerator out) throws IOException {
      out.writeRaw(": ");
    }

    @Override
    public void writeObjectEntrySeparator(JsonGenerator out) throws IOException {
      out.writeRaw(", ");
    }

    @Override
    public void writeArrayValueSeparator(JsonGenerator out) throws IOException {
      out.writeRaw(", ");
    }
  }
}
