package dev.matriarch.config.dynamic;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SynchronousCommit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The PostgreSQL parameters of one member.
 *
 * <p>In ascending precedence: Matriarch's defaults, the dynamic configuration, the member's file.
 * Some parameters must be equal on all members, because a standby refuses to start with a lower
 * value than its primary. Those come only from the dynamic configuration, with Patroni's defaults
 * and minimums. The user may set {@code synchronous_standby_names} only in asynchronous mode.
 */
public final class EffectiveParameters {
  private static final String WAL_KEEP_SEGMENTS = "wal_keep_segments";
  private static final String WAL_KEEP_SIZE = "wal_keep_size";
  private static final String SYNCHRONOUS_STANDBY_NAMES = "synchronous_standby_names";
  private static final String SYNCHRONOUS_COMMIT = "synchronous_commit";
  private static final String MAX_LOCKS = "max_locks_per_transaction";
  private static final int SEGMENT_MB = 16;

  /**
   * A parameter that must be equal on all members.
   *
   * @param allowed tests whether both PostgreSQL and the agent accept a value
   */
  private record Shared(
      String name, String otherwise, Predicate<String> allowed, String requirement) {
    static Shared atLeast(String name, long otherwise, long min) {
      return new Shared(
          name,
          Long.toString(otherwise),
          text -> Quantity.integer(text).filter(number -> number >= min).isPresent(),
          "an integer of at least " + min);
    }

    static Shared flag(String name, boolean otherwise) {
      return new Shared(
          name, otherwise ? "on" : "off", text -> Quantity.truth(text).isPresent(), "on or off");
    }
  }

  private static final Shared MAX_CONNECTIONS = Shared.atLeast("max_connections", 100, 25);

  private static final List<Shared> SHARED =
      List.of(
          new Shared(
              "wal_level",
              "replica",
              Set.of("hot_standby", "replica", "logical")::contains,
              "replica or logical"),
          MAX_CONNECTIONS,
          Shared.atLeast("max_wal_senders", 10, 3),
          new Shared(
              WAL_KEEP_SIZE, "128MB", text -> megabytes(text) >= SEGMENT_MB, "at least 16MB"),
          Shared.atLeast("max_prepared_transactions", 0, 0),
          Shared.atLeast(MAX_LOCKS, 64, 32),
          Shared.flag("track_commit_timestamp", false),
          Shared.atLeast("max_replication_slots", 10, 4),
          Shared.atLeast("max_worker_processes", 8, 2),
          Shared.flag("wal_log_hints", true));

  /**
   * The fallback retry interval. While the leader is running, the agent makes its standby retry
   * sooner.
   */
  private static final Map<String, String> DEFAULTS = Map.of("wal_retrieve_retry_interval", "1s");

  private final SortedMap<String, String> values = new TreeMap<>(DEFAULTS);
  private final List<String> warnings = new ArrayList<>();

  private EffectiveParameters(DynamicSettings dynamic, PostgresSettings local) {
    var cluster =
        ManagedParameters.kept("postgresql.parameters", dynamic.parameters(), warnings::add);
    var own = ManagedParameters.kept("postgresql.parameters", local.parameters(), warnings::add);
    values.putAll(cluster);
    values.putAll(own);
    dynamic.standbyCluster().ifPresent(it -> it.parameters().forEach(this::recover));
    values.remove(WAL_KEEP_SEGMENTS);
    keepSegments(cluster);
    if (dynamic.synchronous().mode() != SyncMode.OFF) {
      leaveToTheAgent(SYNCHRONOUS_STANDBY_NAMES);
      warnOfEarlyCommits();
    }
    for (var parameter : SHARED) {
      if (own.containsKey(parameter.name())) {
        warnOfLocal(parameter.name());
      }
      values.put(parameter.name(), value(parameter, cluster, warnings));
    }
    if (own.containsKey(WAL_KEEP_SEGMENTS)) {
      warnOfLocal(WAL_KEEP_SEGMENTS);
    }
    var copying = dynamic.slots().copying();
    if (copying.byServer()) {
      values.put("sync_replication_slots", "on");
    }
    if (copying.byServer() || copying.byFile()) {
      values.put("hot_standby_feedback", "on");
    }
    values.put("hot_standby", "on");
    values.put("listen_addresses", local.listenAddresses());
    values.put("port", Integer.toString(local.port()));
  }

  /**
   * All parameters that the agent writes, except those for replication. Names are in lower case.
   */
  public static SortedMap<String, String> of(
      DynamicSettings dynamic, PostgresSettings local, String scope) {
    var values = new EffectiveParameters(dynamic, local).values;
    values.put("cluster_name", scope);
    return values;
  }

  /** As above, for servers of one major version. */
  public static SortedMap<String, String> of(
      DynamicSettings dynamic, PostgresSettings local, String scope, ServerTraits server) {
    var values = of(dynamic, local, scope);
    if (!dynamic.parameters().containsKey(MAX_LOCKS)) {
      values.put(MAX_LOCKS, Integer.toString(server.defaultLocks()));
    }
    return values;
  }

  /** Whether the parameter must be equal on all members. */
  static boolean isShared(String name) {
    return name.equals(WAL_KEEP_SEGMENTS) || SHARED.stream().anyMatch(it -> it.name().equals(name));
  }

  /** The configured {@code max_connections}, which is equal on all members. */
  static long maxConnections(DynamicSettings dynamic) {
    return Quantity.integer(value(MAX_CONNECTIONS, dynamic.parameters(), new ArrayList<>()))
        .orElseThrow();
  }

  /** A warning for each configured value that is not used, beginning with the key's path. */
  public static List<String> warnings(DynamicSettings dynamic, PostgresSettings local) {
    return List.copyOf(new EffectiveParameters(dynamic, local).warnings);
  }

  /** As above, for the parameters that are equal on all members. */
  static List<String> warnings(DynamicSettings dynamic) {
    var warnings = new ArrayList<String>();
    SHARED.forEach(it -> value(it, dynamic.parameters(), warnings));
    return warnings;
  }

  /**
   * Applies a recovery parameter of {@code standby_cluster}. It overrides the member's value,
   * except for a delayed replica's delay.
   */
  private void recover(String name, String value) {
    values.merge(name, value, (own, _) -> name.equals(Tags.DELAY) ? own : value);
  }

  /**
   * Drops a parameter that the agent manages in synchronous mode. In asynchronous mode the user may
   * set it, but failover does not take it into account.
   */
  private void leaveToTheAgent(String name) {
    if (values.remove(name) != null) {
      warnings.add(
          "postgresql.parameters.%s is ignored: the agent manages this parameter in synchronous mode"
              .formatted(name));
    }
  }

  /**
   * Warns about a weak {@code synchronous_commit}. Sessions may choose one, so it is kept, but as
   * the server default it is probably a mistake.
   */
  private void warnOfEarlyCommits() {
    var written = values.getOrDefault(SYNCHRONOUS_COMMIT, "on").strip().toLowerCase(Locale.ROOT);
    if (SynchronousCommit.isLowered(written)) {
      warnings.add(
          ("postgresql.parameters.%s is '%s': despite synchronous_mode, commits are acknowledged"
               + " before a standby has flushed them to disk. Remove the parameter, or set it to on"
               + " or remote_apply.")
              .formatted(SYNCHRONOUS_COMMIT, written));
    }
  }

  private static String value(
      Shared parameter, Map<String, String> cluster, List<String> warnings) {
    var written = cluster.get(parameter.name());
    if (written == null) {
      return parameter.otherwise();
    }
    if (parameter.allowed().test(written.strip())) {
      return written.strip();
    }
    warnings.add(
        "postgresql.parameters.%s is '%s' in the dynamic configuration and must be %s: %s is used instead"
            .formatted(parameter.name(), written, parameter.requirement(), parameter.otherwise()));
    return parameter.otherwise();
  }

  /** PostgreSQL 13 replaced the number of segments by a size. */
  private static void keepSegments(SortedMap<String, String> cluster) {
    var segments = cluster.remove(WAL_KEEP_SEGMENTS);
    if (segments != null) {
      Quantity.integer(segments)
          .filter(number -> number > 0 && number < 1_000_000)
          .ifPresent(number -> cluster.putIfAbsent(WAL_KEEP_SIZE, number * SEGMENT_MB + "MB"));
    }
  }

  private void warnOfLocal(String name) {
    warnings.add(
        ("postgresql.parameters.%s has no effect in the configuration file, because it must be"
                + " the same on all members. Set it in the dynamic configuration"
                + " (bootstrap.dcs.postgresql.parameters, or `matriarch edit-config`).")
            .formatted(name));
  }

  /** PostgreSQL takes a bare number for megabytes here. */
  private static long megabytes(String text) {
    return Quantity.integer(text)
        .or(() -> Quantity.bytes(text).map(bytes -> bytes >> 20))
        .orElse(-1L);
  }
}
