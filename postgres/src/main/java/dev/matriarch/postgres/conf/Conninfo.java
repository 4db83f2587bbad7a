package dev.matriarch.postgres.conf;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.UpstreamSettingText;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A libpq connection string. The password is in the password file, so that neither configuration
 * files nor process lists show it.
 *
 * @param passfile see {@link dev.matriarch.postgres.file.PgPass}
 * @param options further libpq keywords, such as {@code sslmode}
 */
public record Conninfo(
    Endpoint host,
    String user,
    String applicationName,
    Path passfile,
    SortedMap<String, String> options) {
  private static final String SERVICE = "service";

  /**
   * TCP timeouts for pg_basebackup and pg_rewind. An aborted copy starts over, so the client allows
   * a silent host ten seconds. The server waits longer, because its client may stop reading while
   * it writes to a slow disk.
   */
  public static final SortedMap<String, String> COPY =
      new TreeMap<>(
          Map.of(
              "connect_timeout",
              "10",
              "keepalives_idle",
              "4",
              "keepalives_interval",
              "2",
              "tcp_user_timeout",
              "10000",
              "options",
              "-c tcp_keepalives_idle=4 -c tcp_keepalives_interval=2 -c tcp_user_timeout=60000"));

  /**
   * TCP timeouts for streaming: both sides close a connection whose data or keepalives go
   * unacknowledged for five seconds. TCP retransmits with exponential backoff, so a connection
   * would otherwise stall long after a partition has healed, while its WAL sender holds the slot
   * that the standby needs to reconnect (PostgreSQL documentation, "tcp_user_timeout"; RFC 5482).
   */
  public static final SortedMap<String, String> STREAM =
      new TreeMap<>(
          Map.of(
              "keepalives_idle",
              "2",
              "keepalives_interval",
              "1",
              "tcp_user_timeout",
              "5000",
              "options",
              "-c tcp_keepalives_idle=2 -c tcp_keepalives_interval=1 -c tcp_user_timeout=5000"));

  /**
   * @throws IllegalArgumentException if an option is a password, or its name is not a keyword
   */
  public Conninfo {
    options = new TreeMap<>(options);
    for (var keyword : options.keySet()) {
      if (!keyword.matches("[a-z][a-z0-9_]*") || keyword.equals("password")) {
        throw new IllegalArgumentException(
            "'%s' is not allowed as a connection string option".formatted(keyword));
      }
    }
  }

  /** The connection string for a configured role, with its TLS options. */
  public static Conninfo of(
      Endpoint host,
      Credentials role,
      String applicationName,
      Path passfile,
      SortedMap<String, String> options) {
    var all = new TreeMap<>(options);
    all.putAll(role.tls());
    all.remove("sslpassword");
    return new Conninfo(host, role.username(), applicationName, passfile, all);
  }

  /** With these parameters set for its session. */
  public Conninfo with(SortedMap<String, String> parameters) {
    var all = new TreeMap<>(options);
    all.merge("options", SessionSettings.options(parameters), (old, more) -> old + " " + more);
    return new Conninfo(host, user, applicationName, passfile, all);
  }

  /** With the {@link HostAddress} of its one host, if there is one. May block briefly. */
  public Conninfo resolved() {
    var all = new TreeMap<>(options);
    HostAddress.of(host.host()).ifPresent(it -> all.put(HostAddress.KEYWORD, it));
    return new Conninfo(host, user, applicationName, passfile, all);
  }

  /** Takes the application name from the {@link ServiceFile}, and cannot connect without it. */
  public Conninfo byService() {
    var all = new TreeMap<>(options);
    all.put(SERVICE, UpstreamSettingText.service(applicationName));
    return new Conninfo(host, user, applicationName, passfile, all);
  }

  /** A single host is used whatever its role, so that it may be a standby or a proxy. */
  public Conninfo toPrimaryAmong(List<Endpoint> hosts) {
    if (hosts.size() < 2) {
      return this;
    }
    var all = new TreeMap<>(options);
    all.put("host", hosts.stream().map(Endpoint::host).collect(Collectors.joining(",")));
    all.put(
        "port",
        hosts.stream().map(it -> Integer.toString(it.port())).collect(Collectors.joining(",")));
    all.put("target_session_attrs", "read-write");
    // A primary whose transactions are read-only by default would be passed over.
    return new Conninfo(host, user, applicationName, passfile, all)
        .with(new TreeMap<>(Map.of("default_transaction_read_only", "off")));
  }

  /** The text form that {@code primary_conninfo} and PostgreSQL's programs take. */
  public String format() {
    return format(Map.of());
  }

  /** As {@link #format()}, for one database. */
  public String format(String database) {
    return format(Map.of("dbname", database));
  }

  private String format(Map<String, String> more) {
    var joiner = new StringJoiner(" ");
    if (!options.containsKey("host")) {
      joiner.add(pair("host", host.host()));
      joiner.add(pair("port", Integer.toString(host.port())));
    }
    joiner.add(pair("user", user));
    joiner.add(namePair(applicationName, options.containsKey(SERVICE)));
    joiner.add(pair("passfile", passfile.toString()));
    more.forEach((keyword, value) -> joiner.add(pair(keyword, value)));
    options.forEach((keyword, value) -> {
      if (!keyword.equals(SERVICE)) {
        joiner.add(pair(keyword, value));
      }
    });
    return joiner.toString();
  }

  /** The part of the text that gives the application name. */
  static String namePair(String name, boolean byService) {
    return byService
        ? pair(SERVICE, UpstreamSettingText.service(name))
        : pair("application_name", name);
  }

  /** Quoting by libpq's rules: a backslash before a quote and before a backslash. */
  static String pair(String keyword, String value) {
    return value.matches("[A-Za-z0-9_./:-]+")
        ? keyword + "=" + value
        : keyword + "='" + value.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }
}
