package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;

/** The body of {@code POST /dump}. It has no path: the agent chooses where the file is written. */
final class DumpBody {
  enum Field implements BodyField {
    STEP,
    TO,
    STOP_AT_HOLE,
    ALLOW_DAMAGED,
    DATABASE,
    TABLES
  }

  private DumpBody() {}

  static RequestBody read(JsonNode json) {
    return switch (Field.STEP.in(json).asText()) {
      case "status" -> new Read(new DumpRequest.Status());
      case "begin" -> begin(json);
      case "abort" -> new Read(new DumpRequest.Abort());
      default -> new Wrong("the field step must be status, begin or abort");
    };
  }

  private static RequestBody begin(JsonNode json) {
    var notBoolean = BodyField.notBoolean(json, Field.STOP_AT_HOLE, Field.ALLOW_DAMAGED);
    if (notBoolean.isPresent()) {
      return new Wrong(notBoolean.get());
    }
    if (!isName(Field.DATABASE.in(json))) {
      return new Wrong("the field database must be a name");
    }
    var tables = Field.TABLES.in(json);
    if (Field.TABLES.isIn(json)
        && !(tables.isArray() && tables.valueStream().allMatch(DumpBody::isName))) {
      return new Wrong("the field tables must be a list of names");
    }
    try {
      return new Read(
          new DumpRequest.Begin(
              RestoreTarget.parse(Field.TO.in(json).asText()),
              Field.STOP_AT_HOLE.in(json).asBoolean(),
              Field.ALLOW_DAMAGED.in(json).asBoolean(),
              Field.DATABASE.in(json).asText(),
              tables.valueStream().map(JsonNode::asText).toList()));
    } catch (IllegalArgumentException e) {
      return new Wrong("the field to: " + e.getMessage());
    }
  }

  private static boolean isName(JsonNode value) {
    return value.isTextual() && !value.asText().isEmpty() && value.asText().indexOf(0) < 0;
  }
}
