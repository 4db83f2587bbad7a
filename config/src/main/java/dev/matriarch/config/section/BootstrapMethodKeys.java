package dev.matriarch.config.section;

import static dev.matriarch.config.dynamic.ManagedParameters.RECOVERY_TARGETS;

import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.config.settings.BootstrapMethod.Recovery;
import dev.matriarch.config.yaml.CommandWords;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.NearestKey;
import dev.matriarch.config.yaml.Section;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Reads {@code bootstrap.method} and the section that it names.
 *
 * @param hasData whether the data directory is initialized; the method then does not run, and
 *     errors in it are harmless
 * @param hasArchive whether PostgreSQL gets a {@code restore_command} from elsewhere
 */
record BootstrapMethodKeys(
    Section bootstrap, boolean hasData, boolean hasArchive, Findings findings) {
  private static final String METHOD = "method";
  private static final String RECOVERY = "recovery_conf";
  private static final String RESTORE_COMMAND = "restore_command";
  private static final String TIME = "recovery_target_time";
  private static final String ACTION = "recovery_target_action";

  /**
   * Methods treated as initdb. Debian's wrapper differs only in where it puts the configuration.
   */
  private static final Set<String> INITDB = Set.of("initdb", "pg_createcluster");

  private static final Set<String> OF_METHOD =
      Set.of("command", "no_params", "keep_existing_recovery_conf", RECOVERY, "scope", "datadir");

  private static final Set<String> OF_RECOVERY =
      Set.of(
          "archive_cleanup_command",
          "recovery_end_command",
          "recovery_min_apply_delay",
          ACTION,
          "recovery_target_inclusive",
          "recovery_target_timeline",
          RESTORE_COMMAND);

  /** Standby settings, which do not apply to the first member of a new cluster. */
  private static final Set<String> OF_STANDBYS =
      Set.of(
          "primary_conninfo",
          "primary_slot_name",
          "promote_trigger_file",
          "standby_mode",
          "trigger_file");

  /** Matches the time zone after a time of day. A plain date has none. */
  private static final Pattern ZONE = Pattern.compile(":[0-9.]+ *([+-][0-9:]+|[A-Za-z][\\w/+-]*)$");

  BootstrapMethod read() {
    var name = bootstrap.text(METHOD).map(String::strip).filter(it -> !it.isEmpty());
    var values = bootstrap.object();
    for (var key : bootstrap.keys()) {
      if (values.get(key) instanceof Map<?, ?> method && method.containsKey("command")) {
        bootstrap.mentions(key);
        if (!INITDB.contains(key) && !name.equals(Optional.of(key))) {
          findings.unused(bootstrap.pathOf(key), "it is not selected by 'method'");
        }
      }
    }
    // A custom method may have the same name.
    var fromBackup =
        bootstrap.section(FromBackupKeys.KEY).filter(it -> !it.keys().contains("command"));
    return name.filter(it -> !INITDB.contains(it))
        .<BootstrapMethod>map(this::command)
        .or(() -> fromBackup.flatMap(FromBackupKeys::read))
        .orElseGet(BootstrapMethod.InitDb::new);
  }

  /**
   * Reads a custom method. Ignoring an invalid one would create an empty cluster instead of a
   * restored one.
   */
  private BootstrapMethod.Command command(String name) {
    var section = bootstrap.sectionOrEmpty(name);
    var words = section.text("command").flatMap(CommandWords::of);
    if (words.isEmpty() && !hasData) {
      if (section.value("command").isEmpty()) {
        bootstrap.problem(
            METHOD,
            ("Set %s to the command that bootstraps the cluster, or remove 'method' to create an"
                    + " empty cluster.")
                .formatted(section.pathOf("command")));
      } else {
        section.problem("command", ScriptKeys.WORDS);
      }
    }
    var parameters = ScriptKeys.arguments(section, OF_METHOD);
    var keeps = section.flag("keep_existing_recovery_conf").orElse(false);
    return new BootstrapMethod.Command(
        name,
        words.orElse(List.of()),
        !section.flag("no_params").orElse(false),
        parameters,
        section
            .section(RECOVERY)
            .<Recovery>map(it -> new Recovery.Configured(recovery(section, it)))
            .orElseGet(() -> keeps ? new Recovery.LeftByCommand() : new Recovery.WithoutArchive()));
  }

  /**
   * Reads {@code recovery_conf} strictly, because an ignored key might be a misspelled recovery
   * target.
   */
  private SortedMap<String, String> recovery(Section method, Section section) {
    var settings = method.parameters(RECOVERY);
    var all = new TreeSet<>(OF_RECOVERY);
    all.addAll(RECOVERY_TARGETS);
    for (var key : section.keys()) {
      var name = key.toLowerCase(Locale.ROOT);
      if (OF_STANDBYS.contains(name)) {
        findings.unused(
            section.pathOf(key), "the member that bootstraps a cluster is not a standby");
        settings.remove(name);
      } else if (!all.contains(name)) {
        problem(
            section,
            key,
            "This is not a recovery parameter%s"
                .formatted(
                    NearestKey.of(name, all).map("; did you mean '%s'?"::formatted).orElse(".")));
      }
    }
    var targets = settings.keySet().stream().filter(RECOVERY_TARGETS::contains).toList();
    if (targets.size() > 1) {
      problem(
          section,
          targets.getLast(),
          "PostgreSQL accepts only one recovery target. Keep either this one or %s."
              .formatted(String.join(", ", targets.subList(0, targets.size() - 1))));
    }
    if (!settings.getOrDefault(ACTION, "promote").equals("promote")) {
      problem(section, ACTION, "Specify promote: the new cluster starts where recovery ends.");
    }
    if (!settings.containsKey(RESTORE_COMMAND) && !hasArchive && !hasData) {
      section.missing(
          RESTORE_COMMAND,
          "Specify the command that restores a WAL file from the archive, such as 'cp /archive/%f"
              + " \"%p\"'.");
    }
    if (!hasData
        && Optional.ofNullable(settings.get(TIME))
            .filter(BootstrapMethodKeys::lacksZone)
            .isPresent()) {
      findings.warn(
          ("%s has no time zone, so PostgreSQL uses the time zone of the restored configuration."
                  + " Add one, such as '%s+00'.")
              .formatted(section.pathOf(TIME), settings.get(TIME)));
    }
    return settings;
  }

  private static boolean lacksZone(String time) {
    return !ZONE.matcher(time.strip()).find();
  }

  private void problem(Section section, String key, String allowed) {
    if (!hasData) {
      section.problem(key, allowed);
    }
  }
}
