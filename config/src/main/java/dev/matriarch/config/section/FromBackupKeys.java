package dev.matriarch.config.section;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Reads {@code bootstrap.from_backup}. Every mistake is an error, because it could select other
 * data.
 */
final class FromBackupKeys {
  static final String KEY = "from_backup";

  private FromBackupKeys() {}

  static Optional<BootstrapMethod> read(Section section) {
    var reading =
        DynamicSettingsReader.read(Map.of("backup", section.sectionOrEmpty("backup").object()));
    var backup =
        reading
            .settings()
            .backup()
            .filter(it -> it.repository().isPresent() && reading.warnings().isEmpty());
    if (backup.isEmpty()) {
      section.missing(
          "backup",
          "Specify a valid stanza and repository. " + String.join(". ", reading.warnings()));
    }

    var request =
        new RecoveryRequest(
            time(section, "to"),
            Optional.of(section.integer("timeline", 0, 1, Integer.MAX_VALUE)).filter(it -> it > 0),
            section.flag("stop_at_hole").orElse(false),
            section.flag("allow_damaged").orElse(false));
    var lastWrite =
        time(section, "last_write") instanceof RestoreTarget.At(var time)
            ? Optional.of(time.toInstant())
            : Optional.<Instant>empty();
    section.keys().stream()
        .filter(it -> !it.matches("backup|to|timeline|stop_at_hole|allow_damaged|last_write"))
        .forEach(it ->
            section.problem(
                it, "Use only backup, to, timeline, stop_at_hole, allow_damaged and last_write."));

    return backup.map(it ->
        new BootstrapMethod.FromBackup(
            it.stanza(), it.repository().orElseThrow(), request, lastWrite));
  }

  private static RestoreTarget time(Section section, String key) {
    try {
      return RestoreTarget.parse(section.text(key).orElse(RestoreTarget.LATEST));
    } catch (IllegalArgumentException e) {
      section.problem(key, String.valueOf(e.getMessage()));
      return new RestoreTarget.Latest();
    }
  }
}
