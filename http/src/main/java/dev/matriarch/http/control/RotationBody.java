package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationRequest;
import java.util.List;
import java.util.Optional;

/**
 * The body of {@code POST /rotate-password}. No message quotes it, because it may contain a
 * password.
 */
sealed interface RotationBody {
  enum Field implements BodyField {
    ACCOUNTS,
    PASSWORD
  }

  record Read(RotationRequest request) implements RotationBody {}

  record Wrong(String why) implements RotationBody {}

  static RotationBody read(String body) {
    var usage =
        new Wrong(
            "the request body must be a JSON object with \"accounts\", which is [\"all\"] or a list"
                + " of superuser, replication, rewind, restapi and pgbouncer, and optionally the"
                + " text \"password\"");
    if (!(RequestJson.read(body) instanceof RequestJson.Read(var json))
        || !Field.ACCOUNTS.in(json).isArray()
        || (Field.PASSWORD.isIn(json) && !Field.PASSWORD.in(json).isTextual())) {
      return usage;
    }
    var names = Field.ACCOUNTS.in(json).valueStream().map(JsonNode::asText).toList();
    var accounts = names.stream().flatMap(it -> Account.named(it).stream()).toList();
    if (names.isEmpty() || (accounts.size() < names.size() && !names.equals(List.of("all")))) {
      return usage;
    }
    var request =
        new RotationRequest(accounts, Optional.ofNullable(Field.PASSWORD.in(json).textValue()));
    return request.problem().<RotationBody>map(Wrong::new).orElse(new Read(request));
  }
}
