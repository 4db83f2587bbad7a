package dev.matriarch.config.dynamic;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The tags that a member acts on and publishes.
 *
 * @param problem why a tag of its file is not among them
 */
public record EffectiveTags(Tags tags, Optional<String> problem) {
  private static final String RESTORE = "restore_command";

  public static EffectiveTags of(AgentSettings agent, DynamicSettings dynamic) {
    var own = agent.postgresql().map(PostgresSettings::parameters).orElseGet(TreeMap::new);
    var written = agent.tags();
    var undelayed = written.isDelayed() ? written.without(Tags.DELAY) : written;
    var tags = delay(own).map(it -> written.with(Tags.DELAY, it)).orElse(undelayed);
    if (tags.noStream()
        && own.getOrDefault(RESTORE, dynamic.parameters().getOrDefault(RESTORE, "")).isBlank()) {
      return new EffectiveTags(
          tags.without("nostream").withImplied(),
          Optional.of(
              "ignores its nostream tag and keeps streaming, because restore_command is not set in"
                  + " postgresql.parameters"));
    }
    return new EffectiveTags(tags.withImplied(), Optional.empty());
  }

  /** The delay that a member's own parameters ask for; empty if there is none. */
  public static Optional<String> delay(Map<String, String> own) {
    return Optional.ofNullable(own.get(Tags.DELAY))
        .map(String::strip)
        .filter(it -> it.chars().anyMatch(digit -> digit >= '1' && digit <= '9'));
  }
}
