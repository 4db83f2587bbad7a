package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.HostBoundParameters;
import dev.matriarch.postgres.conf.HostSizing;
import dev.matriarch.postgres.conf.StatementLogging;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.settings.Collations;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.settings.ServerProfile;
import java.net.InetAddress;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the {@link ServerProfile} of the local PostgreSQL. It blocks. */
public record ProfileQuery(PostgresHost host) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** They depend on the host, on the server's role, or on the kind of the agent's socket. */
  private static final Pattern OF_HOST =
      Pattern.compile(
          ".*_(file|filename|dir|directory|path|command|keyfile|buffers)|(huge_page|recovery_|syslog_|tcp_).*"
              + "|effective_cache_size|max_stack_depth|io_max_concurrency|wal_init_zero|wal_recycle|hot_standby_feedback");

  /** Other strings may be secrets, and conditions are public. */
  private static final Pattern HARMLESS =
      Pattern.compile("(log_)?timezone|datestyle|search_path|(lc|default)_\\w+|\\w+_libraries");

  /**
   * Where this backend overrides a value, the server's is taken from the files. So are those of
   * extensions, which are listed only once their library is loaded.
   */
  private static final String PARAMETERS =
      """
      WITH f AS (SELECT DISTINCT ON (1) lower(name) AS name, setting FROM pg_file_settings ORDER BY 1, seqno DESC)
      SELECT lower(s.name),
        CASE WHEN source IN ('default', 'configuration file', 'command line') THEN current_setting(s.name)
             ELSE lower(coalesce(f.setting, boot_val)) END,
        vartype, (pending_restart OR source IN ('override', 'environment variable')
                  OR s.name = 'shared_preload_libraries' AND s.setting <> coalesce(f.setting, ''))::text
      FROM pg_settings s LEFT JOIN f ON f.name = lower(s.name)
      WHERE context <> 'internal' AND s.name NOT LIKE '%.%'
      UNION ALL SELECT name, setting, 'string', 'false' FROM f
      WHERE name LIKE '%.%' AND name NOT LIKE 'matriarch.%'
      """;

  private static final String RULES =
      """
      SELECT line_number, CASE WHEN netmask ~ '^(255[.]?|ffff:?)+$' THEN address END,
        hashtext((type, database, user_name, address, netmask, auth_method, options)::text)
      FROM pg_hba_file_rules WHERE type IS NOT NULL LIMIT %d
      """
          .formatted(ServerProfile.RULES_MAX);

  private static final String MAPS =
      """
      SELECT line_number, NULL, hashtext((map_name, sys_name, pg_username)::text)
      FROM pg_ident_file_mappings WHERE map_name IS NOT NULL LIMIT %d
      """
          .formatted(ServerProfile.RULES_MAX / 2);

  private static final String FILES =
      """
      SELECT 'the extension ' || name, default_version FROM pg_available_extensions
      UNION ALL SELECT 'the library ' || left(file, -3), 'installed'
      FROM pg_ls_dir((SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR')) file WHERE file LIKE '%.so'
      """;

  /** The columns of pg_database differ between versions. */
  private static final String IN_USE =
      """
      SELECT 'the extension ' || extname FROM pg_extension
      UNION SELECT 'the library ' || regexp_replace(probin, '^.*/|[.]so$', '', 'g') FROM pg_proc WHERE probin <> ''
      UNION SELECT CASE provider WHEN 'c' THEN '%s' WHEN 'i' THEN '%s' ELSE '' END FROM (
        SELECT collprovider::text FROM pg_collation WHERE collversion <> ''
          AND oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND deptype = 'n')
        UNION SELECT coalesce(j->>'datlocprovider', 'c') FROM pg_database d, to_jsonb(d) j
        WHERE datname = current_database() AND (datcollate !~ '^(C$|C[.]|POSIX$)' OR j->>'datlocprovider' = 'i')
      ) used (provider)
      """
          .formatted(Collations.LIBC, Collations.ICU);

  public ServerProfile read(DynamicSettings dynamic) throws SQLException {
    // A ConfigurationReview checks those that the agent sets.
    var exempt = new HashSet<>(EffectiveParameters.of(dynamic, host.settings(), "").keySet());
    exempt.addAll(new HostSizing(host.agent(), dynamic).parameters().keySet());
    exempt.addAll(StatementLogging.defaults(ConfLocation.of(host.settings())).keySet());
    var keys = host.settings().serverKeys().over(dynamic.serverKeys());
    exempt.addAll(keys.parameterNames());
    Stream.of(ServerKeys.HBA, ServerKeys.IDENT).filter(keys::dependsOnRole).forEach(exempt::add);
    var parameters = new TreeMap<String, String>();
    var software = new TreeMap<String, String>();
    try (var connection = host.local().open(PgConnection.SHORT_JOB, TIMEOUT)) {
      for (var row : Sql.rows(connection, PARAMETERS, Sql::columns)) {
        var name = row.get(0);
        if (Boolean.parseBoolean(row.get(3))) {
          exempt.add(name);
        } else if (!isOfHost(name)) {
          var isShown = !row.get(2).equals("string") || HARMLESS.matcher(name).matches();
          parameters.put(
              name,
              isShown ? "'" + row.get(1) + "'" : ServerProfile.HIDDEN + row.get(1).hashCode());
        }
      }
      Sql.rows(connection, FILES, Sql::columns).forEach(it -> software.put(it.get(0), it.get(1)));
      software.putAll(CollationQuery.versions(connection));
      return new ServerProfile(
          parameters,
          exempt,
          Sql.rows(connection, RULES, ProfileQuery::rule),
          memberAddresses(),
          software,
          maps(connection));
    }
  }

  private static Optional<List<ServerProfile.Rule>> maps(Connection connection)
      throws SQLException {
    if (connection.getMetaData().getDatabaseMajorVersion() < 15) {
      return Optional.empty();
    }
    try {
      return Optional.of(Sql.rows(connection, MAPS, ProfileQuery::rule));
    } catch (SQLException e) {
      // The server runs without maps if the file is missing or unreadable, but the view fails.
      if ("58P01".equals(e.getSQLState()) || "42501".equals(e.getSQLState())) {
        return Optional.of(List.of());
      }
      throw e;
    }
  }

  /** For each database, the names in {@link ServerProfile#software} that it depends on. */
  public List<List<String>> softwareInUse() throws SQLException {
    var used = new ArrayList<List<String>>();
    for (var database : databases()) {
      used.add(names(host.local().in(database), IN_USE));
    }
    return used;
  }

  List<String> databases() throws SQLException {
    return names(
        host.local(), "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2");
  }

  private static List<String> names(PgConnection server, String sql) throws SQLException {
    try (var connection = server.open(PgConnection.SHORT_JOB, TIMEOUT)) {
      return Sql.rows(connection, sql, row -> row.getString(1));
    }
  }

  private static boolean isOfHost(String name) {
    return !name.equals("ssl")
        && !name.equals("archive_mode")
        && (HostBoundParameters.isReplaced(name) || OF_HOST.matcher(name).matches());
  }

  private static ServerProfile.Rule rule(ResultSet row) throws SQLException {
    var address = Sql.text(row, 2).flatMap(ListenAddress::literal).map(InetAddress::getHostAddress);
    return new ServerProfile.Rule(row.getInt(1), address.orElse(""), row.getInt(3));
  }

  private Set<String> memberAddresses() {
    return Stream.concat(
            host.resources().members().get().stream(),
            host.local().clientAddresses().stream().filter(it -> !it.isLoopbackAddress()))
        .map(InetAddress::getHostAddress)
        .collect(Collectors.toSet());
  }
}
