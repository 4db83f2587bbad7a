package dev.matriarch.config.json;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import java.util.Map;

/**
 * JSON with Jackson's defaults. To change a feature, derive a reader or writer from the mapper.
 * Only a format with other names, types or limits needs a mapper of its own.
 *
 * <p>The first use loads Jackson, so a command that may not need it does not refer to this class in
 * a static initializer.
 */
public final class PlainJson {
  public static final JsonMapper MAPPER = JsonMapper.builder().addModule(new Jdk8Module()).build();

  /** Ignores the fields of a later version. */
  public static final ObjectReader EXTENSIBLE =
      MAPPER.reader().without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  /** Ignores the fields of a later version, and requires those that it knows. */
  public static final ObjectReader COMPLETE =
      EXTENSIBLE.with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

  private PlainJson() {}

  public static Map<String, Object> toMap(JsonNode object) {
    return MAPPER.convertValue(object, new TypeReference<>() {});
  }
}
