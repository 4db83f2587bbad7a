package dev.matriarch.config.dynamic;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.yaml.Limits;

/** The JSON object of a request, read within the {@link Limits}. */
public sealed interface RequestJson {
  record Read(ObjectNode json) implements RequestJson {}

  /** The reason is for the client. */
  record Refused(String why) implements RequestJson {}

  ObjectMapper LIMITED =
      new JsonMapper(
          JsonFactory.builder()
              .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
              .streamReadConstraints(
                  StreamReadConstraints.builder()
                      .maxNestingDepth(Limits.DEPTH)
                      .maxNameLength(Limits.KEY_LENGTH)
                      .maxNumberLength(Limits.NUMBER_LENGTH)
                      .build())
              .build());

  static RequestJson read(String body) {
    try {
      if (!(LIMITED.readTree(body) instanceof ObjectNode json)) {
        return new Refused("the request body must be a JSON object");
      }
      // Invalid Unicode could not be serialized for another agent.
      return Limits.isUnicode(json.toString())
          ? new Read(json)
          : new Refused(
              "the request body contains an escape sequence that is not a valid Unicode character");
    } catch (StreamConstraintsException e) {
      return new Refused(
          "the request body exceeds a limit: %d levels of nesting, %d characters in a key, or %d in a number"
              .formatted(Limits.DEPTH, Limits.KEY_LENGTH, Limits.NUMBER_LENGTH));
    } catch (JsonProcessingException e) {
      return new Refused("the request body is not valid JSON: " + e.getOriginalMessage());
    }
  }
}
