package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A row in the table of {@link ControlApi}.
 *
 * @param name the method and the path
 * @param isPoll recognizes a body that only asks for progress
 * @param knows recognizes the name of a field that the body may have
 */
record ControlRoute(
    String name,
    boolean isChange,
    Handler handler,
    Predicate<JsonNode> isPoll,
    Predicate<String> knows) {

  interface Handler {
    CompletionStage<Answer> answer(Query query, String body);
  }

  static ControlRoute change(String name, Handler handler) {
    return new ControlRoute(name, true, handler, _ -> false, "reason"::equals);
  }

  static ControlRoute inquiry(String name, Handler handler) {
    return new ControlRoute(name, false, handler, _ -> false, "reason"::equals);
  }

  ControlRoute polledBy(BodyField field, String value) {
    return new ControlRoute(
        name, isChange, handler, it -> field.in(it).asText().equals(value), knows);
  }

  ControlRoute with(BodyField[] fields) {
    var keys = Stream.of(fields).map(BodyField::key).toList();
    return new ControlRoute(name, isChange, handler, isPoll, knows.or(keys::contains));
  }

  ControlRoute withAnyField() {
    return new ControlRoute(name, isChange, handler, isPoll, _ -> true);
  }

  /** A field that is ignored would make the request do something else than was asked for. */
  Optional<String> refusal(String body) {
    return RequestJson.read(body) instanceof RequestJson.Read(var json)
        ? json.propertyStream()
            .map(Map.Entry::getKey)
            .filter(knows.negate())
            .findFirst()
            .map(it -> "%s does not accept the field '%s'".formatted(name, it))
        : Optional.empty();
  }
}
