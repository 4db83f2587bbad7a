package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.util.List;

/** The body of {@code POST /restore}. */
final class RestoreBody {
  private RestoreBody() {}

  static RequestBody read(JsonNode json) {
    for (var flag : List.of("confirm", "ignore_unreachable", "stop_at_hole", "allow_damaged")) {
      if (json.has(flag) && !json.path(flag).isBoolean()) {
        return new Wrong("the field %s must be true or false".formatted(flag));
      }
    }
    var ignoresUnreachable = json.path("ignore_unreachable").asBoolean();
    return switch (json.path("step").asText()) {
      case "status" -> new Read(new RestoreRequest.Status());
      case "archive" -> new Read(new RestoreRequest.Archive());
      case "begin" -> begin(json, ignoresUnreachable);
      case "confirm" ->
          json.path("directory").isTextual()
              ? new Read(
                  new RestoreRequest.Confirm(json.path("directory").asText(), ignoresUnreachable))
              : new Wrong("the field directory must be the one that the step status has returned");
      case "abort" -> new Read(new RestoreRequest.Abort());
      case "replaced" -> new Read(new RestoreRequest.Replaced());
      case "finish" ->
          json.path("directories").isArray()
              ? new Read(
                  new RestoreRequest.Finish(
                      json.path("directories").valueStream().map(JsonNode::asText).toList()))
              : new Wrong("the field directories must be a list, as the step replaced returns it");
      default ->
          new Wrong(
              "the field step must be status, archive, begin, confirm, abort, replaced or finish");
    };
  }

  private static RequestBody begin(JsonNode json, boolean ignoresUnreachable) {
    try {
      var target = RestoreTarget.parse(json.path("to").asText());
      return new Read(
          new RestoreRequest.Begin(
              target,
              json.path("confirm").asBoolean(),
              ignoresUnreachable,
              json.path("stop_at_hole").asBoolean(),
              json.path("allow_damaged").asBoolean()));
    } catch (IllegalArgumentException e) {
      return new Wrong("the field to: " + e.getMessage());
    }
  }
}
