package dev.matriarch.config.yaml;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The keys of patroni.yml that are accepted but ignored, each with the reason. */
public final class IgnoredKeys {
  /** The reason for keys that need no action from the operator. */
  public static final String NEEDLESS = "it is not needed";

  /** The reason for service discovery keys, on which clients may rely to find the primary. */
  public static final String DISCOVERY =
      "the primary is not published to service discovery; route clients with the health checks"
          + " of the REST API, for example through HAProxy";

  public static final String NO_ROLES = "create roles with SQL after the cluster is bootstrapped";

  public static final String OF_MEMBER =
      "it is specific to one member; set it in that member's configuration file";

  public static final String UNLISTED = "it is not listed in create_replica_methods";

  private static final String NOT_YET = "it is not supported";

  public static final String IS_PARAMETER =
      "PostgreSQL parameters belong in the 'parameters' subsection";

  /** The reasons whose warnings are listed first; see also {@link #misplaced}. */
  private static final Set<String> URGENT = Set.of(DISCOVERY, IS_PARAMETER);

  /** Patroni's DCS sections. */
  static final Set<String> STORES =
      Set.of("etcd", "etcd3", "consul", "zookeeper", "exhibitor", "kubernetes", "raft");

  public static final Map<String, String> ROOT = root();

  public static final Map<String, String> RESTAPI =
      Map.ofEntries(
          Map.entry("ciphers", "Java's default cipher suites are used"),
          Map.entry("handshake_timeout", NEEDLESS),
          Map.entry("request_timeout", NEEDLESS),
          Map.entry("request_queue_size", NEEDLESS),
          Map.entry("thread_pool_size", NEEDLESS));

  public static final Map<String, String> POSTGRESQL = postgresql();

  public static final Map<String, String> BOOTSTRAP =
      Map.of(
          "users", NO_ROLES,
          "slots", "the correct location is under 'bootstrap.dcs'",
          "pg_ident", "use postgresql.pg_ident instead");

  public static final Map<String, String> LOG =
      Map.of(
          "traceback_level", NEEDLESS,
          "format", "the log format is fixed; the only alternative is 'type: json'",
          "dateformat", "the log format is fixed; the only alternative is 'type: json'",
          "static_fields", NOT_YET,
          "max_queue_size", NEEDLESS,
          "mode", "log file permissions follow the umask",
          "deduplicate_heartbeat_logs", NEEDLESS);

  private static final String MISPLACED = "the correct location is under ";

  private IgnoredKeys() {}

  public static String misplaced(String section) {
    return MISPLACED + "'" + section + "'";
  }

  public static boolean isUrgent(String why) {
    return URGENT.contains(why) || why.startsWith(MISPLACED);
  }

  private static Map<String, String> root() {
    var keys = new LinkedHashMap<String, String>();
    STORES.forEach(store -> keys.put(store, NEEDLESS));
    keys.put("kubernetes", DISCOVERY);
    keys.put("namespace", NEEDLESS);
    keys.put("citus", NOT_YET);
    keys.put("thread_pool_size", NEEDLESS);
    keys.put("thread_stack_size", NEEDLESS);
    return Map.copyOf(keys);
  }

  private static Map<String, String> postgresql() {
    var keys = new LinkedHashMap<String, String>();
    keys.put("proxy_address", NOT_YET);
    var configuration =
        "set 'config_dir' to the directory that contains all three configuration files";
    keys.put("config_file", configuration);
    keys.put("hba_file", configuration);
    keys.put("ident_file", configuration);
    keys.put("bin_name", "the binaries in postgresql.bin_dir must have their standard names");
    keys.put("post_init", misplaced("bootstrap"));
    keys.put("post_bootstrap", misplaced("bootstrap"));
    // An unusable data directory is moved aside regardless of these keys.
    keys.put("remove_data_directory_on_rewind_failure", NEEDLESS);
    keys.put("remove_data_directory_on_diverged_timelines", NEEDLESS);
    for (var key : List.of("use_slots", "host_percent")) {
      keys.put(key, "it belongs in the dynamic configuration, under bootstrap.dcs.postgresql");
    }
    keys.put("database", "the agent always connects to the database postgres");
    keys.put(
        "config_base_name",
        "the files are always postgresql.conf and postgresql.base.conf; give Patroni's these"
            + " names");
    keys.put("krbsrvname", NOT_YET);
    return Map.copyOf(keys);
  }
}
