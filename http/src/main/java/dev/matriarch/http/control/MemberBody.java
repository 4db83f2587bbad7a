package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.http.control.RequestBody.Read;
import dev.matriarch.http.control.RequestBody.Wrong;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.sync.IncarnationName;
import java.net.URI;
import java.util.Optional;
import java.util.stream.Stream;

/** The body of {@code POST /members}. */
final class MemberBody {
  enum Field implements BodyField {
    ACTION,
    MEMBER,
    ADDRESS,
    DRY_RUN
  }

  private MemberBody() {}

  static RequestBody read(JsonNode json) {
    var action =
        Stream.of(Kind.values())
            .filter(it -> it.word().equals(Field.ACTION.in(json).asText()))
            .findFirst();
    if (action.isEmpty()) {
      return new Wrong("the field action must be add, replace, set-address or remove");
    }
    var kind = action.get();
    if (!Field.MEMBER.in(json).isTextual() || Field.MEMBER.in(json).asText().isBlank()) {
      return new Wrong("the field member must be a member name");
    }
    var member = new NodeId(Field.MEMBER.in(json).asText());
    if (kind == Kind.ADD
        && !member.value().matches("[\\w.-]{1,%d}".formatted(IncarnationName.NODE_MAX))) {
      return new Wrong(
          "the name of a new member must have at most %d letters, digits, dots, - and _"
              .formatted(IncarnationName.NODE_MAX));
    }
    if (Field.DRY_RUN.isIn(json) && !Field.DRY_RUN.in(json).isBoolean()) {
      return new Wrong("the field dry_run must be true or false");
    }
    var needsAddress = kind != Kind.REMOVE && (kind != Kind.REPLACE || Field.ADDRESS.isIn(json));
    var address = address(Field.ADDRESS.in(json).asText()).filter(_ -> needsAddress);
    return needsAddress && address.isEmpty()
        ? new Wrong(
            "the field address must be the host and port of the agent, such as 10.0.0.4:7400")
        : new Read(new MemberRequest(kind, member, address, Field.DRY_RUN.in(json).asBoolean()));
  }

  /** Every agent puts the address into a URI. */
  private static Optional<Endpoint> address(String text) {
    try {
      return Optional.of(Endpoint.parse(text))
          .filter(it ->
              it.host().matches("[\\w.:-]{1,253}")
                  && it.urlHost().equals(URI.create("//" + text).getHost())
                  && !ListenAddress.isWildcard(it.host()));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
