package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.util.List;

/** The body of {@code POST /dump}. It has no path: the agent chooses where the file is written. */
final class DumpBody {
  private DumpBody() {}

  static RequestBody read(JsonNode json) {
    return switch (json.path("step").asText()) {
      case "status" -> new Read(new DumpRequest.Status());
      case "begin" -> begin(json);
      case "abort" -> new Read(new DumpRequest.Abort());
      default -> new Wrong("the field step must be status, begin or abort");
    };
  }

  private static RequestBody begin(JsonNode json) {
    for (var flag : List.of("stop_at_hole", "allow_damaged")) {
      if (json.has(flag) && !json.path(flag).isBoolean()) {
        return new Wrong("the field %s must be true or false".formatted(flag));
      }
    }
    if (!isName(json.path("database"))) {
      return new Wrong("the field database must be a name");
    }
    var tables = json.path("tables");
    if (json.has("tables")
        && !(tables.isArray() && tables.valueStream().allMatch(DumpBody::isName))) {
      return new Wrong("the field tables must be a list of names");
    }
    try {
      return new Read(
          new DumpRequest.Begin(
              RestoreTarget.parse(json.path("to").asText()),
              json.path("stop_at_hole").asBoolean(),
              json.path("allow_damaged").asBoolean(),
              json.path("database").asText(),
              tables.valueStream().map(JsonNode::asText).toList()));
    } catch (IllegalArgumentException e) {
      return new Wrong("the field to: " + e.getMessage());
    }
  }

  private static boolean isName(JsonNode value) {
    return value.isTextual() && !value.asText().isEmpty() && value.asText().indexOf(0) < 0;
  }
}
