package dev.matriarch.replacement;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Writes and reads the records of {@code protocol.response}. */
public final class ResponseJson {
  public static final JsonMapper MAPPER = mapper();

  private ResponseJson() {}

  private static JsonMapper mapper() {
    var builder =
        JsonMapper.builder()
            .addModule(new Jdk8Module())
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .defaultPropertyInclusion(
                JsonInclude.Value.construct(Include.NON_ABSENT, Include.ALWAYS))
            .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    for (var type : List.of(String.class, List.class, Map.class)) {
      builder.withConfigOverride(
          type, it -> it.setSetterInfo(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)));
    }
    return builder.build();
  }

  public static JsonNode tree(Object response) {
    return MAPPER.valueToTree(response);
  }

  public static String write(Object response) {
    return tree(response).toString();
  }

  /** Empty if the JSON has another shape, as another service's would. */
  public static <T> Optional<T> read(JsonNode json, Class<T> type) {
    try {
      return json.isObject() ? Optional.of(MAPPER.treeToValue(json, type)) : Optional.empty();
    } catch (JsonProcessingException _) {
      return Optional.empty();
    }
  }
}
