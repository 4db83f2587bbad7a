package dev.matriarch.persistence.etcd.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lenient parsing of JSON that people, scripts or older versions have written. A number may be a
 * string, and an invalid value counts as absent.
 */
final class LenientJson {
  /**
   * As for messages between agents, unknown fields are ignored and optional ones may be missing.
   */
  static final JsonMapper JSON =
      JsonMapper.builder()
          .addModule(new Jdk8Module())
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .defaultPropertyInclusion(
              JsonInclude.Value.construct(
                  JsonInclude.Include.NON_ABSENT, JsonInclude.Include.ALWAYS))
          .build();

  /** Anything can be written into etcd. Deeper values are left out: they would exhaust a stack. */
  private static final int DEPTH_MAX = 100;

  private LenientJson() {}

  /** Empty if it is not JSON. */
  static Optional<JsonNode> parse(String text) {
    try {
      return Optional.of(JSON.readTree(text)).filter(it -> !it.isMissingNode());
    } catch (JsonProcessingException e) {
      return Optional.empty();
    }
  }

  static Optional<JsonNode> object(String text) {
    return parse(text).filter(JsonNode::isObject);
  }

  /** Writes compact JSON. */
  static String write(Object value) {
    try {
      return JSON.writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("could not write the value as JSON", e);
    }
  }

  static Optional<String> text(JsonNode value) {
    return value.isValueNode() && !value.isNull()
        ? Optional.of(value.asText()).filter(it -> !it.isBlank())
        : Optional.empty();
  }

  static Optional<NodeId> name(JsonNode value) {
    return text(value).map(String::strip).map(NodeId::new);
  }

  static Optional<Long> number(JsonNode value) {
    if (value.isNumber()) {
      return value.canConvertToLong() ? Optional.of(value.longValue()) : Optional.empty();
    }
    return text(value)
        .map(String::strip)
        .filter(it -> it.matches("\\d{1,18}"))
        .map(Long::parseLong);
  }

  /** A nonnegative int, such as a timeline or a count. */
  static Optional<Integer> small(JsonNode value) {
    return number(value).filter(it -> it >= 0 && it <= Integer.MAX_VALUE).map(Long::intValue);
  }

  /** An LSN, as a number of bytes or in the form {@code 0/3000060}. */
  static Optional<Lsn> position(JsonNode value) {
    return number(value)
        .filter(it -> it >= 0)
        .map(Lsn::new)
        .or(() ->
            text(value)
                .filter(it -> it.matches("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}"))
                .map(Lsn::parse));
  }

  static boolean isTrue(JsonNode value) {
    return text(value).filter(it -> it.matches("(?i)true|on|yes|1")).isPresent();
  }

  /** Converts to maps, lists and scalars. A null value counts as absent, as in a merge patch. */
  static Map<String, Object> map(JsonNode object) {
    return map(object, DEPTH_MAX);
  }

  private static Map<String, Object> map(JsonNode object, int levels) {
    var result = new LinkedHashMap<String, Object>();
    for (var field : object.properties()) {
      plain(field.getValue(), levels - 1).ifPresent(it -> result.put(field.getKey(), it));
    }
    return result;
  }

  private static Optional<Object> plain(JsonNode value, int levels) {
    if (levels == 0 && value.isContainerNode()) {
      return Optional.empty();
    }
    return switch (value.getNodeType()) {
      case OBJECT, POJO -> Optional.of(map(value, levels));
      case ARRAY -> Optional.of(list(value, levels));
      case STRING, BINARY -> Optional.of(value.asText());
      case BOOLEAN -> Optional.of(value.booleanValue());
      case NUMBER -> Optional.of(value.numberValue());
      case NULL, MISSING -> Optional.empty();
    };
  }

  private static List<Object> list(JsonNode array, int levels) {
    var result = new ArrayList<Object>();
    array.forEach(it -> plain(it, levels - 1).ifPresent(result::add));
    return result;
  }
}
