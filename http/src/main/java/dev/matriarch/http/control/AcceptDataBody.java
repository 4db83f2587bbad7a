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
  private AcceptDataBody() {}

  static RequestBody read(JsonNode json) {
    var directory = json.path("directory");
    if (!directory.isMissingNode() && !directory.isTextual()) {
      return new Wrong("the field directory must be a string");
    }
    var offer =
        new AcceptDataRequest.Offer(
            Optional.of(directory).filter(JsonNode::isTextual).map(JsonNode::asText),
            json.path("ignore_unreachable").asBoolean());
    return switch (json.path("step").asText()) {
      case "check" -> new Read(new AcceptDataRequest.Check(offer));
      case "binaries" ->
          json.path("major").isInt() && json.path("major").asInt() > 0
              ? new Read(new AcceptDataRequest.CheckBinaries(json.path("major").asInt()))
              : new Wrong("the field major must be a major version, such as 17");
      case "prepare" -> change(json, offer, false);
      case "accept" -> change(json, offer, true);
      case "progress" -> new Read(new AcceptDataRequest.Progress());
      default -> new Wrong("the field step must be check, binaries, prepare, accept or progress");
    };
  }

  private static RequestBody change(JsonNode json, AcceptDataRequest.Offer offer, boolean accepts) {
    if (!json.path("fingerprint").isTextual()) {
      return new Wrong("the field fingerprint must be the one that the step check has returned");
    }
    var id = json.optional("id").map(JsonNode::asText);
    var others = json.path("others").valueStream().map(JsonNode::asText).toList();
    if (id.map(it -> !it.matches("(?!0{16})[0-9a-f]{16}")).orElse(!others.isEmpty())) {
      return new Wrong("the field id must be the one that the step prepare has returned");
    }
    if (others.stream().anyMatch(String::isBlank)) {
      return new Wrong("the field others must be a list of member names");
    }
    var prepare =
        new AcceptDataRequest.Prepare(
            offer, json.path("fingerprint").asText(), id.map(HexFormat::fromHexDigitsToLong));
    return new Read(
        accepts
            ? new AcceptDataRequest.Accept(prepare, others.stream().map(NodeId::new).toList())
            : prepare);
  }
}
