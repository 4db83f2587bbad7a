package dev.matriarch.config.source;

import dev.matriarch.config.source.Variable.Form;
import dev.matriarch.config.yaml.PasswordKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The supported environment variables. Names and formats are Patroni's, except for Matriarch's own
 * sections.
 */
public final class KnownVariables {
  static final String PREFIX = "PATRONI_";

  /** Holds a whole configuration, and replaces all other variables. */
  public static final String CONFIGURATION = PREFIX + "CONFIGURATION";

  /** The connection options of a role, besides its name and password. */
  private static final List<String> CONNECTION =
      List.of(
          "sslmode",
          "sslcert",
          "sslkey",
          "sslpassword",
          "sslrootcert",
          "sslcrl",
          "sslcrldir",
          "gssencmode",
          "channel_binding",
          "sslnegotiation");

  /** Patroni's DCS sections; each may have any of the keys below. */
  private static final List<String> STORES =
      List.of("etcd", "etcd3", "consul", "zookeeper", "exhibitor", "kubernetes");

  private static final SortedMap<Form, List<String>> OF_STORE =
      new TreeMap<>(
          Map.of(
              Form.LIST,
              List.of("hosts", "ports", "checks", "service_tags", "retriable_http_codes"),
              Form.MAP,
              List.of("labels", "bootstrap_labels", "set_acls", "auth_data"),
              Form.TEXT,
              List.of(
                  "host",
                  "port",
                  "use_proxies",
                  "protocol",
                  "srv",
                  "srv_suffix",
                  "url",
                  "proxy",
                  "cacert",
                  "cert",
                  "key",
                  "key_password",
                  "verify",
                  "verify_hostname",
                  "hostname_checks_common_name",
                  "scheme",
                  "token",
                  "dc",
                  "consistency",
                  "register_service",
                  "service_check_interval",
                  "service_check_tls_server_name",
                  "namespace",
                  "context",
                  "use_endpoints",
                  "scope_label",
                  "role_label",
                  "leader_label_value",
                  "follower_label_value",
                  "standby_leader_label_value",
                  "tmp_role_label",
                  "pod_ip",
                  "bypass_api_service",
                  "use_ssl")));

  private static final SequencedMap<String, Variable> ALL = all();

  private KnownVariables() {}

  /** All variables by name. If two set the same key, the later one wins. */
  public static SequencedMap<String, Variable> byName() {
    return ALL;
  }

  /** The variable for a key or, for a section, its first variable. */
  public static Optional<Variable> of(String path) {
    return ALL.values().stream()
        .filter(it -> (it.path() + ".").startsWith(path + "."))
        .reduce((first, next) -> next.path().equals(path) ? next : first);
  }

  private static SequencedMap<String, Variable> all() {
    var table = new Table();
    table.add("", Form.TEXT, "name", "scope", "namespace", "thread_pool_size", "thread_stack_size");
    table.add("", Form.TEXT, "site");
    table.add("cluster", Form.MEMBERS, "members");
    table.add("cluster", Form.TEXT, "connect_address", "listen", "data_dir", "trusted_network");
    table.add("cluster.tls", Form.TEXT, "certfile", "keyfile", "cafile");
    table.add("cluster.tls", Form.LIST, "names");
    table.add("restapi", Form.TEXT, "listen", "connect_address", "certfile", "keyfile");
    table.add("restapi", Form.TEXT, "keyfile_password", "cafile", "ciphers", "verify_client");
    table.add("restapi", Form.TEXT, "allowlist_include_members", "request_queue_size");
    table.add("restapi", Form.TEXT, "server_tokens", "thread_pool_size");
    table.add("restapi", Form.TEXT, "handshake_timeout", "request_timeout");
    table.add("restapi", Form.LIST, "allowlist");
    table.add("restapi", Form.MAP, "http_extra_headers", "https_extra_headers");
    table.add("ctl", Form.TEXT, "insecure", "cacert", "certfile", "keyfile", "keyfile_password");
    for (var section : List.of("restapi", "ctl")) {
      table.add(
          section,
          section + ".authentication",
          Form.TEXT,
          "username",
          "password",
          PasswordKeys.FILE);
    }
    table.add("bootstrap", Form.MAP, "dcs");
    table.add("bootstrap", Form.LINES, "pg_hba");
    table.add("bootstrap", Form.LIST, "initdb");
    table.add("postgresql", Form.TEXT, "listen", "connect_address", "data_dir", "config_dir");
    table.add("postgresql", Form.TEXT, "bin_dir", "pgpass", "proxy_address");
    for (var program :
        List.of(
            "pg_ctl",
            "initdb",
            "pg_controldata",
            "pg_basebackup",
            "postgres",
            "pg_isready",
            "pg_rewind")) {
      table.add("postgresql_bin", "postgresql.bin_name", Form.TEXT, program);
    }
    for (var role : List.of("replication", "superuser", "rewind")) {
      var section = "postgresql.authentication." + role;
      table.add(role, section, Form.TEXT, "username", "password", PasswordKeys.FILE);
      CONNECTION.forEach(key -> table.add(role, section, Form.TEXT, key));
    }
    table.put("LOGLEVEL", "log.level", Form.TEXT);
    table.put("LOGFORMAT", "log.format", Form.TEXT);
    table.put("LOG_DATEFMT", "log.dateformat", Form.TEXT);
    table.add("log", Form.TEXT, "level", "type", "dir", "file_size", "file_num", "mode");
    table.add("log", Form.TEXT, "traceback_level", "format", "dateformat", "max_queue_size");
    table.add("log", Form.TEXT, "deduplicate_heartbeat_logs");
    table.add("log", Form.MAP, "loggers", "static_fields");
    table.add("citus", Form.TEXT, "group", "database", "databases");
    table.add("raft", Form.TEXT, "self_addr", "bind_addr", "data_dir", "password");
    table.add("raft", Form.TEXT, "min_timeout", "max_timeout", "connection_timeout");
    table.add("raft", Form.TEXT, "append_entries_period", "connection_retry_time");
    table.add("raft", Form.TEXT, "leader_fallback_timeout");
    table.add("raft", Form.LIST, "partner_addrs");
    for (var store : STORES) {
      OF_STORE.forEach((form, keys) -> keys.forEach(key -> table.add(store, form, key)));
    }
    for (var store : List.of("etcd", "etcd3")) {
      table.add(store, Form.TEXT, "username", "password", PasswordKeys.FILE);
    }
    return table.variables;
  }

  private static final class Table {
    private final SequencedMap<String, Variable> variables = new LinkedHashMap<>();

    /** Adds variables whose names are derived from the keys' paths. */
    void add(String section, Form form, String... keys) {
      add(section.replace('.', '_'), section, form, keys);
    }

    void add(String prefix, String section, Form form, String... keys) {
      for (var key : keys) {
        put(
            prefix.isEmpty() ? key : prefix + "_" + key,
            section.isEmpty() ? key : section + "." + key,
            form);
      }
    }

    void put(String name, String path, Form form) {
      var full = PREFIX + name.toUpperCase(Locale.ROOT);
      variables.put(full, new Variable(full, path, form));
    }
  }
}
