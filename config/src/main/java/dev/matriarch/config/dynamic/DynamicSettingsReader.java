package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.NearestKey;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.callback.Hook;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.settings.ServerKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Parses the dynamic configuration into typed settings.
 *
 * <p>It never fails: an invalid value is replaced, with a warning. Names and meanings are
 * Patroni's, the ranges are wider ({@code ttl} from 2 s), and three defaults differ:
 *
 * <ul>
 *   <li>{@code ttl} 5 s and {@code loop_wait} 1 s, because there is no DCS to overload;
 *   <li>{@code postgresql.use_pg_rewind} true, because every cluster that Matriarch creates has
 *       {@code wal_log_hints} and checksums, and a new base backup takes longer.
 * </ul>
 *
 * Matriarch's own keys include {@code heartbeat}, {@code suspicion}, {@code fence_timeout}, {@code
 * commit_timeout}, {@code on_disk_full} and {@code disk_full_leads_at_least}.
 */
public final class DynamicSettingsReader {
  /** The key that {@code acknowledge} writes and {@code doctor} reads. Agents only store it. */
  public static final String ACKNOWLEDGED = "acknowledged_findings";

  private static final String START_TIMEOUT = "3 s in synchronous mode, else 300 s";
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration LOOP_WAIT = Duration.ofSeconds(1);
  private static final Duration LOOP_WAIT_MIN = Duration.ofMillis(100);
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration COMMIT_TIMEOUT_MIN = Duration.ofSeconds(1);
  private static final Duration DISK_FULL_LEADS_AT_LEAST = Duration.ofMinutes(10);

  /** With a lower value, members with full disks would keep switching over to each other. */
  private static final Duration DISK_FULL_LEADS_AT_LEAST_MIN = Duration.ofSeconds(10);

  private static final Duration MEMBER_SLOTS_TTL = Duration.ofMinutes(30);
  private static final long MAXIMUM_LAG_ON_FAILOVER_BYTES = 1_048_576;

  private static final String STOPS =
      "it is not supported; pg_ctl_timeout limits the duration of a shutdown";

  private static final Set<String> LOCAL =
      Set.of(
          "connect_address",
          "proxy_address",
          "listen",
          "config_dir",
          "data_dir",
          "pgpass",
          "authentication");

  private static final Map<String, String> UNUSED =
      Map.ofEntries(
          Map.entry("retry_timeout", IgnoredKeys.NEEDLESS),
          Map.entry("primary_stop_timeout", STOPS),
          Map.entry("master_stop_timeout", STOPS));

  private DynamicSettingsReader() {}

  /**
   * The typed configuration, and what was not used as written.
   *
   * @param warnings sentences that begin with the path of a key
   * @param unused paths of keys that have no effect, and why
   */
  public record Reading(
      DynamicSettings settings, List<String> warnings, Map<String, String> unused) {
    public Reading {
      warnings = List.copyOf(warnings);
      unused = Collections.unmodifiableMap(new LinkedHashMap<>(unused));
    }
  }

  /** Reads a configuration in JSON's types, as the cluster record keeps it. */
  public static Reading read(Map<String, Object> configuration) {
    var warnings = new ArrayList<String>();
    return read(new DynamicValues("", configuration, warnings), warnings);
  }

  public static Reading read(DynamicValues root, List<String> warnings) {
    var unused = new LinkedHashMap<String, String>();
    var ttl = root.duration("ttl", TTL, ElectionTiming.TTL_MIN);
    var loopWait = root.duration("loop_wait", LOOP_WAIT, LOOP_WAIT_MIN);
    var detection = DetectionKeys.read(root, ttl, warnings);
    // The old name first, so that it is a known key even beside the new one.
    var startTimeout = root.duration("master_start_timeout", START_TIMEOUT, Duration.ZERO);
    var postgresql = root.object("postgresql");
    var maxTimelinesHistory = root.integer("max_timelines_history", 0, 0);
    if (maxTimelinesHistory > 0) {
      unused.put("max_timelines_history", "the history always keeps the last 500 entries");
    }
    var checkTimeline = root.flag("check_timeline", false);
    if (checkTimeline) {
      unused.put("check_timeline", "candidates are always compared by timeline and WAL position");
    }
    var pause = root.flag(Mode.PAUSE_KEY, false) || Mode.of(root.values()).isHandingBack();
    var _ = root.read(Mode.LEADER_KEY, "none", "a member's name", Optional::of);
    var _ = root.read(Mode.HAND_BACK_KEY, "none", "begun or confirmed", Optional::of);
    var useSlots = postgresql.flag("use_slots", true);
    var backup = BackupKeys.read(root, warnings, unused);
    var parameters = BackupKeys.withArchiving(parameters(postgresql, warnings), backup);
    var settings =
        new DynamicSettings(
            ttl,
            loopWait,
            detection,
            root.bytes("maximum_lag_on_failover", MAXIMUM_LAG_ON_FAILOVER_BYTES),
            SynchronousKeys.read(root, warnings),
            root.duration("primary_start_timeout", START_TIMEOUT, Duration.ZERO)
                .or(() -> startTimeout),
            commitTimeout(root),
            onDiskFull(root),
            root.duration(
                "disk_full_leads_at_least", DISK_FULL_LEADS_AT_LEAST, DISK_FULL_LEADS_AT_LEAST_MIN),
            root.duration("member_slots_ttl", MEMBER_SLOTS_TTL, Duration.ZERO),
            maxTimelinesHistory,
            checkTimeline,
            pause,
            members(root.lines("maintenance")),
            postgresql.flag("use_pg_rewind", true),
            useSlots,
            SlotKeys.read(root, useSlots, warnings, unused),
            parameters,
            postgresql.lines("pg_hba"),
            new ServerKeysReader(
                    key -> postgresql.mentions(key) && postgresql.values().get(key) != null,
                    key -> postgresql.object(key).parameters(),
                    postgresql::lines)
                .read(warnings::add),
            scripts(postgresql, unused),
            backup,
            StandbyClusterKeys.read(root, warnings, unused),
            RoutingKeys.read(root, warnings, unused),
            security(root, unused),
            hostPercent(postgresql),
            prewarmRate(root));
    root.object(ACKNOWLEDGED);
    if (root.read("failsafe_mode", "false", "true or false", Quantity::truth).isPresent()) {
      unused.put("failsafe_mode", IgnoredKeys.NEEDLESS); // the election through etcd reads it
    }
    postgresql.finish(unusedOfPostgres(), unused);
    root.finish(UNUSED, unused);
    return new Reading(settings, warnings, unused);
  }

  /**
   * The top-level keys that belong to other tools; Patroni stores them too. A key that looks like a
   * misspelled or misplaced one of ours is not among them.
   */
  public static Set<String> foreignKeys(Map<String, Object> configuration) {
    var warnings = new ArrayList<String>();
    var root = new DynamicValues("", configuration, warnings);
    read(root, warnings);
    var ours = new HashSet<>(UNUSED.keySet());
    root.kinds().keySet().forEach(it -> ours.add(it.substring(it.indexOf('.') + 1)));
    ours.addAll(unusedOfPostgres().keySet());
    ours.addAll(
        ServerKeys.byRole(
            ServerKeys.PARAMETERS, ServerKeys.HBA, ServerKeys.IDENT, ServerKeys.HOSTS));
    var foreign = new LinkedHashSet<>(configuration.keySet());
    foreign.removeIf(key ->
        key.startsWith("postgresql.")
            || NearestKey.of(key, ours, Math.max(1, key.length() / 4)).isPresent());
    return foreign;
  }

  private static long prewarmRate(DynamicValues root) {
    var rate =
        root.read(
                "prewarm_rate",
                "16MB",
                "a size of at least 1MB",
                json -> Quantity.bytes(json).filter(it -> it >= 1 << 20))
            .orElse(16L << 20);
    return root.flag("prewarm", false) ? rate : 0;
  }

  private static int hostPercent(DynamicValues postgresql) {
    return postgresql
        .read(
            "host_percent",
            "0",
            "a whole number from 0 to 100",
            json -> Quantity.integer(json).filter(it -> it >= 0 && it <= 100))
        .orElse(0L)
        .intValue();
  }

  private static Security security(DynamicValues root, Map<String, String> unused) {
    var section = root.object("security");
    var security =
        new Security(
            section.flag("restapi_tls", false),
            section.flag("verify_servers", false),
            section.flag("pgbouncer_hba", false));
    section.finish(Map.of(), unused);
    return security;
  }

  private static Set<NodeId> members(List<String> names) {
    return names.stream()
        .filter(it -> !it.isBlank())
        .map(it -> new NodeId(it.strip()))
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Removes member-specific and secret keys: addresses, directories, passwords, and values that the
   * agent manages.
   */
  public static Map<String, Object> withoutLocal(Map<String, Object> configuration) {
    var result = new LinkedHashMap<>(configuration);
    if (configuration.get("backup") instanceof Map<?, ?> backup) {
      result.put("backup", BackupKeys.withoutSecrets(backup));
    }
    if (configuration.get("postgresql") instanceof Map<?, ?> section) {
      var kept = new LinkedHashMap<String, Object>();
      section.forEach((key, value) -> {
        var name = String.valueOf(key);
        if (name.startsWith("parameters") && value instanceof Map<?, ?> parameters) {
          kept.put(name, withoutManaged(parameters));
        } else if (!LOCAL.contains(name) && !name.equals("recovery_conf") && value != null) {
          kept.put(name, value);
        }
      });
      recovery(section, kept);
      result.put("postgresql", kept);
    }
    return result;
  }

  private static void recovery(Map<?, ?> section, Map<String, Object> kept) {
    if (section.get("recovery_conf") instanceof Map<?, ?> recovery) {
      var usable = new LinkedHashMap<String, Object>();
      recovery.forEach((key, value) -> {
        if (value != null && ManagedParameters.isOfRecovery(String.valueOf(key))) {
          usable.put(String.valueOf(key), value);
        }
      });
      kept.put("recovery_conf", usable);
    }
  }

  private static Map<String, Object> withoutManaged(Map<?, ?> parameters) {
    var kept = new LinkedHashMap<String, Object>();
    parameters.forEach((key, value) -> {
      var name = String.valueOf(key);
      var lower = name.toLowerCase(Locale.ROOT);
      if (value != null && ManagedParameters.reason(lower, String.valueOf(value)).isEmpty()) {
        kept.put(name, value);
      }
    });
    return kept;
  }

  /**
   * Zero disables the timeout. The minimum is one second, because a busy disk could exceed less.
   */
  private static Duration commitTimeout(DynamicValues root) {
    var written = root.duration("commit_timeout", COMMIT_TIMEOUT, Duration.ZERO);
    return written.isZero() ? written : root.atLeast(COMMIT_TIMEOUT_MIN, written, "commit_timeout");
  }

  private static OnDiskFull onDiskFull(DynamicValues root) {
    return root.read(
            "on_disk_full", "hand_over", "hand_over or stay", DynamicSettingsReader::onDiskFull)
        .orElse(OnDiskFull.HAND_OVER);
  }

  private static Optional<OnDiskFull> onDiskFull(Object json) {
    return switch (json.toString().strip().toLowerCase(Locale.ROOT)) {
      case "hand_over" -> Optional.of(OnDiskFull.HAND_OVER);
      case "stay" -> Optional.of(OnDiskFull.STAY);
      default -> Optional.empty();
    };
  }

  private static SortedMap<String, String> parameters(
      DynamicValues postgresql, List<String> warnings) {
    var all = new TreeMap<String, String>();
    postgresql
        .object("recovery_conf")
        .parameters()
        .forEach((name, value) -> {
          if (ManagedParameters.isOfRecovery(name)) {
            all.put(name, value);
          } else {
            warnings.add(
                "postgresql.recovery_conf.%s is ignored: the agent manages this parameter"
                    .formatted(name));
          }
        });
    var section = postgresql.object("parameters");
    all.putAll(section.parameters());
    return ManagedParameters.kept("postgresql.parameters", all, warnings::add);
  }

  private static SortedMap<String, List<String>> scripts(
      DynamicValues postgresql, Map<String, String> unused) {
    var scripts = new TreeMap<String, List<String>>();
    for (var key : List.of("pre_promote", "before_stop")) {
      postgresql.words(key).ifPresent(it -> scripts.put(key, it));
    }
    var callbacks = postgresql.object("callbacks");
    for (var hook : Hook.values()) {
      if (callbacks.mentions(hook.text())) {
        callbacks.words(hook.text()).ifPresent(it -> scripts.put(hook.text(), it));
      }
    }
    callbacks.finish(Map.of(), unused);
    return scripts;
  }

  private static Map<String, String> unusedOfPostgres() {
    var keys = new HashMap<>(IgnoredKeys.POSTGRESQL);
    keys.keySet().removeAll(Set.of("use_slots", "host_percent"));
    for (var key :
        Set.of(
            "rewind",
            "basebackup",
            "pg_ctl_timeout",
            "bin_dir",
            "custom_conf",
            "create_replica_methods",
            "create_replica_method",
            "use_unix_socket")) {
      keys.put(
          key, "it is read only from the 'postgresql' section of each member's configuration file");
    }
    for (var key : LOCAL) {
      keys.put(key, IgnoredKeys.OF_MEMBER);
    }
    return keys;
  }
}
