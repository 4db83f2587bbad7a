package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.settings.BackupSettings;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the {@code backup} section of the dynamic configuration. It names no program and no secret.
 * Values are restricted to characters that mean nothing in a command or in pgBackRest's
 * configuration.
 */
final class BackupKeys {
  /** The name becomes part of an option and of a path in the repository. */
  private static final Pattern STANZA = Pattern.compile("\\w[\\w.-]{0,127}");

  /** One and a half periods of a daily schedule. */
  private static final Duration MAX_AGE = Duration.ofHours(36);

  private static final Pattern LOCATION =
      Pattern.compile("(?=.{2,500}$)(?:s3://([a-z0-9][a-z0-9.-]{2,62}))?((?:/\\w[\\w.@+-]*)*)/?");
  private static final Pattern REGION = Pattern.compile("[\\w-]{1,64}");
  private static final Pattern ENDPOINT = Pattern.compile("\\w[\\w.-]{0,252}(:[1-9]\\d{0,4})?");
  private static final Pattern SECRET = Pattern.compile("(?i)key|secret|token|pass");
  private static final String DEFAULT_REGION = "us-east-1";
  private static final int RETENTION_MAX = 9_999_999;

  private BackupKeys() {}

  static Optional<BackupSettings> read(
      DynamicValues root, List<String> warnings, Map<String, String> unused) {
    var section = root.object("backup");
    var stanza = text(section, "stanza", "none", "a valid stanza name", STANZA);
    var repository = repository(section, warnings);
    var maxAge = section.duration("max_age", MAX_AGE, Duration.ofMinutes(1));
    var delta = section.flag("delta_reinit", false);
    var restores = section.flag("clone_from_repository", false);
    section.finish(Map.of(), unused);
    if (section.value("stanza").isEmpty()
        && (section.value("max_age").isPresent() || repository.isPresent() || delta || restores)) {
      warnings.add("backup is ignored: it needs stanza");
    }
    return stanza.map(it -> new BackupSettings(it, maxAge, repository, delta, restores));
  }

  private static Optional<BackupSettings.Repository> repository(
      DynamicValues section, List<String> warnings) {
    var location = text(section, "repository", "none", "a directory or s3://BUCKET/PATH", LOCATION);
    var region =
        text(section, "s3_region", DEFAULT_REGION, "a region name", REGION).orElse(DEFAULT_REGION);
    var endpoint =
        text(section, "s3_endpoint", "Amazon's", "a host with an optional port", ENDPOINT);
    var retention = Math.min(section.integer("retention", 2, 1), RETENTION_MAX);
    var encrypt = section.flag("encrypt", false);
    if (encrypt && section.value("repository").isEmpty()) {
      warnings.add("backup.encrypt is ignored: it needs backup.repository");
    }
    // A mistyped endpoint must not send the data to another provider.
    return location
        .filter(_ -> endpoint.isPresent() || section.value("s3_endpoint").isEmpty())
        .map(LOCATION::matcher)
        .filter(Matcher::matches)
        .map(it ->
            new BackupSettings.Repository(
                it.group(2).isEmpty() ? "/" : it.group(2),
                Optional.ofNullable(it.group(1))
                    .map(name -> new BackupSettings.Bucket(name, region, endpoint)),
                retention,
                encrypt));
  }

  private static Optional<String> text(
      DynamicValues section, String key, String otherwise, String kind, Pattern form) {
    return section.read(
        key, otherwise, kind, it -> Quantity.parameter(it).filter(form.asMatchPredicate()));
  }

  /** Adds the parameters that a repository implies, unless they are set. */
  static SortedMap<String, String> withArchiving(
      SortedMap<String, String> parameters, Optional<BackupSettings> backup) {
    if (backup.flatMap(BackupSettings::repository).isEmpty()) {
      return parameters;
    }
    var all = new TreeMap<>(parameters);
    all.putIfAbsent("archive_mode", "on");
    all.putIfAbsent("archive_timeout", "60s");
    all.putIfAbsent("archive_command", archiveCommand(backup.orElseThrow().stanza()));
    return all;
  }

  /**
   * Asynchronous archiving needs room in {@code pg_wal}, so it cannot free a full disk. The command
   * falls back if pgBackRest could not open, create, lock, sync, write or close a file of its own.
   * Errors of the repository have other exit statuses, and are not tried twice.
   */
  private static String archiveCommand(String stanza) {
    return ("pgbackrest --stanza=%1$s %2$s archive-push %%p || { s=$?; case $s in"
            + " 41|47|50|52|64|79) pgbackrest --stanza=%1$s %3$s archive-push %%p;; *) exit"
            + " $s;; esac; }")
        .formatted(stanza, Spool.PUSH.options(), Spool.PUSH.bypassOptions());
  }

  /** Invalid entries of {@code bootstrap.dcs} are stored too, and any client can read them. */
  static Map<?, ?> withoutSecrets(Map<?, ?> section) {
    var kept = new LinkedHashMap<Object, Object>(section);
    kept.keySet().removeIf(it -> SECRET.matcher(String.valueOf(it)).find());
    kept.values().removeIf(it -> String.valueOf(it).matches("(?s)s3://.*:.*@.*"));
    return kept;
  }
}
