package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;

/** The body of {@code POST /restore}. */
final class RestoreBody {
  enum Field implements BodyField {
    STEP,
    TO,
    CONFIRM,
    IGNORE_UNREACHABLE,
    STOP_AT_HOLE,
    ALLOW_DAMAGED,
    DIRECTORY,
    DIRECTORIES
  }

  private RestoreBody() {}

  static RequestBody read(JsonNode json) {
    var notBoolean =
        BodyField.notBoolean(
            json, Field.CONFIRM, Field.IGNORE_UNREACHABLE, Field.STOP_AT_HOLE, Field.ALLOW_DAMAGED);
    if (notBoolean.isPresent()) {
      return new Wrong(notBoolean.get());
    }
    var ignoresUnreachable = Field.IGNORE_UNREACHABLE.in(json).asBoolean();
    return switch (Field.STEP.in(json).asText()) {
      case "status" -> new Read(new RestoreRequest.Status());
      case "archive" -> new Read(new RestoreRequest.Archive());
      case "begin" -> begin(json, ignoresUnreachable);
      case "confirm" ->
          Field.DIRECTORY.in(json).isTextual()
              ? new Read(
                  new RestoreRequest.Confirm(Field.DIRECTORY.in(json).asText(), ignoresUnreachable))
              : new Wrong("the field directory must be the one that the step status has returned");
      case "abort" -> new Read(new RestoreRequest.Abort());
      case "replaced" -> new Read(new RestoreRequest.Replaced());
      case "finish" ->
          Field.DIRECTORIES.in(json).isArray()
              ? new Read(
                  new RestoreRequest.Finish(
                      Field.DIRECTORIES.in(json).valueStream().map(JsonNode::asText).toList()))
              : new Wrong("the field directories must be a list, as the step replaced returns it");
      default ->
          new Wrong(
              "the field step must be status, archive, begin, confirm, abort, replaced or finish");
    };
  }

  private static RequestBody begin(JsonNode json, boolean ignoresUnreachable) {
    try {
      var target = RestoreTarget.parse(Field.TO.in(json).asText());
      return new Read(
          new RestoreRequest.Begin(
              target,
              Field.CONFIRM.in(json).asBoolean(),
              ignoresUnreachable,
              Field.STOP_AT_HOLE.in(json).asBoolean(),
              Field.ALLOW_DAMAGED.in(json).asBoolean()));
    } catch (IllegalArgumentException e) {
      return new Wrong("the field to: " + e.getMessage());
    }
  }
}
