package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** PostgreSQL parameters that the agent sets itself, or that cannot be passed on. */
public final class ManagedParameters {
  private static final Pattern NAME =
      Pattern.compile("[a-z_][a-z0-9_$]*+(?:\\.[a-z_][a-z0-9_$]*+)*+");

  private static final Map<String, String> REASONS =
      Map.ofEntries(
          Map.entry("listen_addresses", "it is derived from postgresql.listen"),
          Map.entry("port", "it is derived from postgresql.listen"),
          Map.entry("cluster_name", "it is derived from scope"),
          Map.entry("hot_standby", "it is always on"),
          Map.entry("primary_conninfo", "the agent manages this parameter"),
          Map.entry("primary_slot_name", "the agent manages this parameter"),
          Map.entry("standby_mode", "the agent writes standby.signal"),
          Map.entry("promote_trigger_file", "only the agent promotes a standby"),
          Map.entry("trigger_file", "only the agent promotes a standby"),
          Map.entry("data_directory", "it is derived from postgresql.data_dir"),
          Map.entry("config_file", "the agent writes postgresql.conf in the data directory"),
          Map.entry("include", "set the parameters directly instead of including a file"),
          Map.entry("include_dir", "set the parameters directly instead of including a file"),
          Map.entry(
              "include_if_exists", "set the parameters directly instead of including a file"));

  private static final Set<String> KEPT_OF_RECOVERY =
      Set.of(
          "restore_command",
          "archive_cleanup_command",
          "recovery_end_command",
          "recovery_min_apply_delay");

  /** The parameters that end recovery early. PostgreSQL accepts only one of them at a time. */
  public static final Set<String> RECOVERY_TARGETS =
      Set.of(
          "recovery_target",
          "recovery_target_lsn",
          "recovery_target_name",
          "recovery_target_time",
          "recovery_target_xid");

  private ManagedParameters() {}

  /**
   * Why a user's value is not used; empty if it is.
   *
   * @param name in lower case
   */
  static Optional<String> reason(String name, String value) {
    if (name.equals("hot_standby") && Quantity.truth(value).orElse(false)) {
      return Optional.empty();
    }
    if (name.startsWith("recovery_target")) {
      return Optional.of("a member always recovers to the end of the latest timeline");
    }
    return NAME.matcher(name).matches()
        ? Optional.ofNullable(REASONS.get(name))
        : Optional.of("it is not a valid parameter name");
  }

  /** Removes the managed parameters, and reports them to {@code warnings}. */
  public static SortedMap<String, String> kept(
      String path, Map<String, String> parameters, Consumer<String> warnings) {
    var kept = new TreeMap<String, String>();
    parameters.forEach((name, value) ->
        reason(name, value)
            .ifPresentOrElse(
                why -> warnings.accept("%s.%s is ignored: %s".formatted(path, name, why)),
                () -> kept.put(name, name.equals("wal_level") ? lower(value) : value)));
    return kept;
  }

  /** Normalizes to lower case, because PostgreSQL's names are case-insensitive. */
  private static String lower(String value) {
    return value.strip().toLowerCase(Locale.ROOT);
  }

  /** Whether this {@code recovery.conf} setting is passed on as a PostgreSQL parameter. */
  public static boolean isOfRecovery(String name) {
    return KEPT_OF_RECOVERY.contains(name);
  }
}
