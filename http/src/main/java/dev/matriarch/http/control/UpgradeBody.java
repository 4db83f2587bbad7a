package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import java.util.function.Function;

/** The body of {@code POST /upgrade}. */
final class UpgradeBody {
  enum Field implements BodyField {
    STEP,
    TO,
    KEEP,
    CONFIRM,
    LOSE_LOGICAL,
    MAX_OUTAGE,
    ID,
    DIRECTORIES
  }

  private UpgradeBody() {}

  static RequestBody read(JsonNode json) {
    return switch (Field.STEP.in(json).asText()) {
      case "status" -> new Read(new UpgradeRequest.Status());
      case "check" -> check(json);
      case "confirm" -> withId(json, UpgradeRequest.Confirm::new);
      case "abort" -> new Read(new UpgradeRequest.Abort());
      case "revert" -> withId(json, UpgradeRequest.Revert::new);
      case "replaced" -> new Read(new UpgradeRequest.Replaced());
      case "finish" ->
          Field.DIRECTORIES.in(json).isArray()
              ? new Read(
                  new UpgradeRequest.Finish(
                      Field.DIRECTORIES.in(json).valueStream().map(JsonNode::asText).toList()))
              : new Wrong("the field directories must be a list, as the step replaced returns it");
      default ->
          new Wrong(
              "the field step must be status, check, confirm, abort, revert, replaced or finish");
    };
  }

  private static RequestBody withId(JsonNode json, Function<String, UpgradeRequest> request) {
    return Field.ID.in(json).isTextual()
        ? new Read(request.apply(Field.ID.in(json).asText()))
        : new Wrong("the field id must be the one that the step status has returned");
  }

  private static RequestBody check(JsonNode json) {
    var notBoolean = BodyField.notBoolean(json, Field.CONFIRM, Field.LOSE_LOGICAL);
    if (notBoolean.isPresent()) {
      return new Wrong(notBoolean.get());
    }
    if (!Field.TO.in(json).isInt()) {
      return new Wrong("the field to must be a major version, such as 17");
    }
    if (Field.KEEP.isIn(json) && !Field.KEEP.in(json).isTextual()) {
      return new Wrong("the field keep must be the name of a member, or none");
    }
    var outage = Field.MAX_OUTAGE.in(json);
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
            Field.TO.in(json).asInt(),
            json.optional(Field.KEEP.key()).map(JsonNode::asText),
            seconds,
            Field.LOSE_LOGICAL.in(json).asBoolean());
    return new Read(new UpgradeRequest.Check(options, Field.CONFIRM.in(json).asBoolean()));
  }
}
