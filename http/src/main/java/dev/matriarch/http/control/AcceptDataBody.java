package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import java.util.HexFormat;
import java.util.Optional;

/** The body of {@code POST /accept-data}. */
final class AcceptDataBody {
  enum Field implements BodyField {
    STEP,
    DIRECTORY,
    IGNORE_UNREACHABLE,
    MAJOR,
    FINGERPRINT,
    ID,
    OTHERS
  }

  private AcceptDataBody() {}

  static RequestBody read(JsonNode json) {
    var directory = Field.DIRECTORY.in(json);
    if (!directory.isMissingNode() && !directory.isTextual()) {
      return new Wrong("the field directory must be a string");
    }
    var offer =
        new AcceptDataRequest.Offer(
            Optional.of(directory).filter(JsonNode::isTextual).map(JsonNode::asText),
            Field.IGNORE_UNREACHABLE.in(json).asBoolean());
    return switch (Field.STEP.in(json).asText()) {
      case "check" -> new Read(new AcceptDataRequest.Check(offer));
      case "binaries" ->
          Field.MAJOR.in(json).isInt() && Field.MAJOR.in(json).asInt() > 0
              ? new Read(new AcceptDataRequest.CheckBinaries(Field.MAJOR.in(json).asInt()))
              : new Wrong("the field major must be a major version, such as 17");
      case "prepare" -> change(json, offer, false);
      case "accept" -> change(json, offer, true);
      case "progress" -> new Read(new AcceptDataRequest.Progress());
      default -> new Wrong("the field step must be check, binaries, prepare, accept or progress");
    };
  }

  private static RequestBody change(JsonNode json, AcceptDataRequest.Offer offer, boolean accepts) {
    if (!Field.FINGERPRINT.in(json).isTextual()) {
      return new Wrong("the field fingerprint must be the one that the step check has returned");
    }
    var id = json.optional(Field.ID.key()).map(JsonNode::asText);
    var others = Field.OTHERS.in(json).valueStream().map(JsonNode::asText).toList();
    if (id.map(it -> !it.matches("(?!0{16})[0-9a-f]{16}")).orElse(!others.isEmpty())) {
      return new Wrong("the field id must be the one that the step prepare has returned");
    }
    if (others.stream().anyMatch(String::isBlank)) {
      return new Wrong("the field others must be a list of member names");
    }
    var prepare =
        new AcceptDataRequest.Prepare(
            offer, Field.FINGERPRINT.in(json).asText(), id.map(HexFormat::fromHexDigitsToLong));
    return new Read(
        accepts
            ? new AcceptDataRequest.Accept(prepare, others.stream().map(NodeId::new).toList())
            : prepare);
  }
}
