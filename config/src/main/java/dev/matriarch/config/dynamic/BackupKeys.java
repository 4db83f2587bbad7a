package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads the {@code backup} section of the dynamic configuration. It names no program and no file:
 * pgBackRest's own configuration can name programs, so both come from the agent's environment.
 */
final class BackupKeys {
  /** The name becomes part of an option and of a path in the repository. */
  private static final Pattern STANZA = Pattern.compile("\\w[\\w.-]{0,127}");

  /** One and a half periods of a daily schedule. */
  private static final Duration MAX_AGE = Duration.ofHours(36);

  private BackupKeys() {}

  static Optional<BackupSettings> read(
      DynamicValues root, List<String> warnings, Map<String, String> unused) {
    var section = root.object("backup");
    var stanza =
        section.read(
            "stanza",
            "none",
            "a valid stanza name",
            it -> Quantity.parameter(it).filter(STANZA.asMatchPredicate()));
    var maxAge = section.duration("max_age", MAX_AGE, Duration.ofMinutes(1));
    section.finish(Map.of(), unused);
    if (section.value("stanza").isEmpty() && section.value("max_age").isPresent()) {
      warnings.add("backup is ignored: it needs stanza");
    }
    return stanza.map(it -> new BackupSettings(it, maxAge));
  }
}
