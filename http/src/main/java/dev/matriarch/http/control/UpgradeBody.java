package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import java.util.List;
import java.util.function.Function;

/** The body of {@code POST /upgrade}. */
final class UpgradeBody {
  private UpgradeBody() {}

  static RequestBody read(JsonNode json) {
    return switch (json.path("step").asText()) {
      case "status" -> new Read(new UpgradeRequest.Status());
      case "check" -> check(json);
      case "confirm" -> withId(json, UpgradeRequest.Confirm::new);
      case "abort" -> new Read(new UpgradeRequest.Abort());
      case "revert" -> withId(json, UpgradeRequest.Revert::new);
      case "replaced" -> new Read(new UpgradeRequest.Replaced());
      case "finish" ->
          json.path("directories").isArray()
              ? new Read(
                  new UpgradeRequest.Finish(
                      json.path("directories").valueStream().map(JsonNode::asText).toList()))
              : new Wrong("the field directories must be a list, as the step replaced returns it");
      default ->
          new Wrong(
              "the field step must be status, check, confirm, abort, revert, replaced or finish");
    };
  }

  private static RequestBody withId(JsonNode json, Function<String, UpgradeRequest> request) {
    return json.path("id").isTextual()
        ? new Read(request.apply(json.path("id").asText()))
        : new Wrong("the field id must be the one that the step status has returned");
  }

  private static RequestBody check(JsonNode json) {
    for (var flag : List.of("confirm", "lose_logical")) {
      if (json.has(flag) && !json.path(flag).isBoolean()) {
        return new Wrong("the field %s must be true or false".formatted(flag));
      }
    }
    if (!json.path("to").isInt()) {
      return new Wrong("the field to must be a major version, such as 17");
    }
    if (json.has("keep") && !json.path("keep").isTextual()) {
      return new Wrong("the field keep must be the name of a member, or none");
    }
    var outage = json.path("max_outage");
    var seconds =
        outage.isMissingNode()
            ? UpgradeRequest.Options.DEFAULT_OUTAGE_SECONDS
            : outage.isInt() ? outage.asInt() : 0;
    if (seconds < 1 || seconds > UpgradeRequest.Options.OUTAGE_SECONDS_MAX) {
      return new Wrong(
          "the field max_outage must be between 1 and %d seconds"
              .formatted(UpgradeRequest.Options.OUTAGE_SECONDS_MAX));
    }
    var options =
        new UpgradeRequest.Options(
            json.path("to").asInt(),
            json.optional("keep").map(JsonNode::asText),
            seconds,
            json.path("lose_logical").asBoolean());
    return new Read(new UpgradeRequest.Check(options, json.path("confirm").asBoolean()));
  }
}
