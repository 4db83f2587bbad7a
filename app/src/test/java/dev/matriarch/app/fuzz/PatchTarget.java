package dev.matriarch.app.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A patch is refused in a short answer, or merged as RFC 7396 says. */
final class PatchTarget implements Target {
  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<String, Object> CURRENT =
      Map.of(
          "ttl", 5, "tool", List.of(1), "postgresql", Map.of("parameters", Map.of("jit", false)));

  static final String SAMPLE =
      """
      {"ttl": 10, "heartbeat": 0.2, "suspicion": "2s", "synchronous_mode": "quorum", "pause": false,
       "maximum_lag_on_failover": "1MB", "synchronous_node_count": 2, "maintenance": ["a"],
       "slots": {"one": {"type": "physical"}}, "ignore_slots": [{"name": "b"}], "tool": {"c": null},
       "postgresql": {"parameters": {"jit": null, "max_connections": 200, "app.d": 0.5},
                      "pg_hba": ["host all all all md5"], "callbacks": {"on_start": "e 'f'"}}}\
      """;

  @Override
  public List<String> samples() {
    return List.of(SAMPLE);
  }

  @Override
  public void check(String input) throws IOException {
    var request = new SettingsRequest(false, input, Optional.empty());
    switch (SettingsChange.of(CURRENT, request)) {
      case SettingsChange.Invalid(var why) -> assertThat(why).isNotBlank().hasSizeLessThan(50_000);
      case SettingsChange.Outdated outdated -> throw new AssertionError(outdated);
      case SettingsChange.Proposed proposed -> {
        var config = proposed.config();
        assertThat(JSON.<JsonNode>valueToTree(config))
            .isEqualTo(merged(JSON.valueToTree(CURRENT), JSON.readTree(input)));
        assertThat(SettingsChange.of(config, request)).as("applied again").isEqualTo(proposed);
        Target.assertTravels(config);
      }
    }
  }

  /** The pseudocode of the RFC. */
  private static JsonNode merged(JsonNode target, JsonNode patch) {
    if (!patch.isObject()) {
      return patch;
    }
    var result = target instanceof ObjectNode object ? object : JSON.createObjectNode();
    for (var entry : patch.properties()) {
      if (entry.getValue().isNull()) {
        result.remove(entry.getKey());
      } else {
        result.set(entry.getKey(), merged(result.path(entry.getKey()), entry.getValue()));
      }
    }
    return result;
  }

  @Override
  public String sized(int entries) {
    return "{%s, \"postgresql\": {\"parameters\": {%s}}}"
        .formatted(
            Target.repeated("\"tool%d\": 1", entries), Target.repeated("\"app.v%d\": 1", entries));
  }
}
