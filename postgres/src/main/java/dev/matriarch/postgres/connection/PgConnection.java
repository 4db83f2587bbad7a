package dev.matriarch.postgres.connection;

import static dev.matriarch.postgres.password.AcceptedPasswords.WRONG_PASSWORD;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.password.AcceptedPasswords;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.model.Endpoint;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.postgresql.PGProperty;

/**
 * The address and role for opening connections. Every connection has connect and read timeouts, so
 * that a hung server or network never blocks a thread forever.
 *
 * @param otherwise another address of the same server, tried if {@code pg_hba.conf} refuses this
 *     role at {@code server}
 * @param socketOf the data directory of a local server whose Unix socket is tried first
 * @param database not used by physical replication connections
 * @param own the data directory, if this is the agent's own server and the role its superuser
 */
public record PgConnection(
    Endpoint server,
    Optional<Endpoint> otherwise,
    Optional<Path> socketOf,
    String database,
    Credentials credentials,
    Optional<Path> own) {
  /**
   * The application names are Patroni's, so that existing monitoring recognizes the agent's
   * sessions.
   */
  public static final String HEARTBEAT = "Patroni heartbeat";

  public static final String SHORT_JOB = "Patroni";

  public static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(2);

  /** For statements of unknown duration, such as checkpoints and grants that wait for a lock. */
  public static final Duration LONG_STATEMENT_TIMEOUT = Duration.ofHours(1);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration CLOSE_AFTER = Duration.ofSeconds(2);
  private static final Duration NETWORK_GRACE = Duration.ofSeconds(1);
  public static final String MAINTENANCE_DATABASE = "postgres";

  /** {@code invalid_authorization_specification}: mostly, no line of pg_hba.conf fits. */
  private static final String REFUSED = "28000";

  /**
   * The address and TLS mode that worked last. It is tried first, because the server logs each
   * refusal.
   */
  private static final Map<PgConnection, Route> ROUTES = new ConcurrentHashMap<>();

  /** Those that were last refused over TCP and admitted by the socket, with the refusals. */
  private static final Map<PgConnection, List<SQLException>> BY_SOCKET = new ConcurrentHashMap<>();

  private record Route(Endpoint server, String encryption) {}

  static {
    LoginKeys.install();
    ServerTimeZone.install();
  }

  /** Any server, as any role. */
  public PgConnection(
      Endpoint server,
      Optional<Endpoint> otherwise,
      Optional<Path> socketOf,
      String database,
      Credentials credentials) {
    this(server, otherwise, socketOf, database, credentials, Optional.empty());
  }

  /**
   * The local PostgreSQL as superuser. A loopback address is preferred, because {@code pg_hba.conf}
   * usually admits it; the first listen address is the fallback. The Unix socket is tried first
   * with {@code use_unix_socket} or without a password, and otherwise last.
   */
  public static PgConnection local(PostgresSettings settings) {
    var addresses =
        Stream.of(settings.listenAddresses().split(","))
            .map(PgConnection::reachable)
            .map(host -> new Endpoint(host, settings.port()))
            .toList();
    var first = addresses.getFirst();
    var server = addresses.stream().filter(it -> isLoopback(it.host())).findFirst().orElse(first);
    var bySocket = settings.useUnixSocket() || settings.superuser().password().isEmpty();
    return new PgConnection(
        server,
        Optional.of(first).filter(it -> !it.equals(server)),
        Optional.of(settings.dataDir()).filter(_ -> bySocket),
        MAINTENANCE_DATABASE,
        settings.superuser(),
        Optional.of(settings.dataDir()));
  }

  public static PgConnection to(Endpoint server, Credentials credentials) {
    return new PgConnection(
        server, Optional.empty(), Optional.empty(), MAINTENANCE_DATABASE, credentials);
  }

  /** The same server and role, in another database. */
  public PgConnection in(String other) {
    return new PgConnection(server, otherwise, socketOf, other, credentials, own);
  }

  /** As {@link #local}, for replication; by the socket with {@code use_unix_socket_repl}. */
  public static PgConnection localReplication(PostgresSettings settings) {
    var local = local(settings);
    return new PgConnection(
        local.server,
        local.otherwise,
        settings.useUnixSocketRepl() ? local.own : local.socketOf,
        local.database,
        local.credentials,
        local.own);
  }

  /** The addresses from which a local server sees these connections come, in the order tried. */
  public List<InetAddress> clientAddresses() {
    return Stream.concat(Stream.of(server), otherwise.stream())
        .flatMap(it -> resolved(it.host()).stream())
        // Linux connects to all of 127.0.0.0/8 from 127.0.0.1.
        .map(it ->
            it instanceof Inet4Address && it.isLoopbackAddress()
                ? InetAddress.ofLiteral("127.0.0.1")
                : it)
        .toList();
  }

  /**
   * Opens a connection in autocommit mode, with {@code search_path} set to {@code pg_catalog}.
   *
   * @param statementTimeout the server's limit; the client stops waiting a second later
   * @throws SQLException if it cannot be opened; {@link dev.matriarch.postgres.sql.StatusQuery}
   *     classifies the reasons
   */
  public Connection open(String applicationName, Duration statementTimeout) throws SQLException {
    var properties = properties(applicationName, statementTimeout.plus(NETWORK_GRACE));
    var major = own.flatMap(PgVersion::majorOf);
    var settings =
        own.isEmpty() && applicationName.equals(SHORT_JOB)
            ? SessionSettings.forReader(new ServerTraits(ServerTraits.OLDEST))
            : sessionSettings(major);
    settings.put("statement_timeout", Long.toString(statementTimeout.toMillis()));
    PGProperty.OPTIONS.set(properties, SessionSettings.options(settings));
    // Prepared statements are mostly polled, so have the server plan them only once.
    PGProperty.PREPARE_THRESHOLD.set(properties, 1);
    var connection = connect(properties);
    if (major.isEmpty()) {
      setRemaining(connection, settings.keySet());
    }
    return connection;
  }

  /** Whether the server has refused the role, its password or its access to the database. */
  public static boolean isRefusal(SQLException failure) {
    return String.valueOf(failure.getSQLState()).matches("28...|42501|08004");
  }

  /** Whether the server has no connection left for the role. */
  public static boolean isFull(SQLException failure) {
    return "53300".equals(failure.getSQLState());
  }

  /** Logs in once. A rejected password is thrown even if the socket then admits the agent. */
  public void checkLogin() throws SQLException {
    BY_SOCKET.remove(this);
    open(SHORT_JOB, STATEMENT_TIMEOUT).close();
    for (var refusal : BY_SOCKET.getOrDefault(this, List.of())) {
      if (WRONG_PASSWORD.equals(refusal.getSQLState())) {
        throw refusal;
      }
    }
  }

  /** Logs in through a pooler's Unix socket, and runs a query. A pooler rejects session options. */
  public void checkLoginThrough(Path socket, Duration answerTimeout) throws SQLException {
    var properties = properties(SHORT_JOB, answerTimeout);
    PGProperty.PREFER_QUERY_MODE.set(properties, "simple");
    try (var connection = LocalSocket.connectTo(socket, database, properties).orElseThrow();
        var statement = connection.createStatement()) {
      statement.execute("SELECT 1");
    }
  }

  /** As {@link #open}, to another server on this host, and only by its Unix socket. */
  public Connection openBySocket(Path dataDir, Duration answerTimeout) throws SQLException {
    var properties = properties(SHORT_JOB, answerTimeout);
    PGProperty.OPTIONS.set(
        properties, SessionSettings.options(sessionSettings(PgVersion.majorOf(dataDir))));
    return AcceptedPasswords.logIn(
            server, credentials, properties, it -> LocalSocket.connect(dataDir, database, it))
        .orElseThrow(() -> new SQLException("no server has a socket in " + dataDir, "08001"));
  }

  /** A server refuses a login that sets a parameter of a later version. */
  private SortedMap<String, String> sessionSettings(Optional<Integer> major) {
    var traits = new ServerTraits(major.orElse(ServerTraits.OLDEST));
    return own.isPresent()
        ? SessionSettings.forSuperuser(traits)
        : SessionSettings.forQueries(traits);
  }

  /**
   * Sets what could not be sent with the login, such as the timeouts of a version that was not
   * known. Closes the connection on failure.
   */
  private static void setRemaining(Connection connection, Set<String> sent) throws SQLException {
    try (var statement = connection.createStatement()) {
      var server = new ServerTraits(connection.getMetaData().getDatabaseMajorVersion());
      for (var setting : SessionSettings.forQueries(server).entrySet()) {
        if (!sent.contains(setting.getKey())) {
          statement.execute("SET %s = '%s'".formatted(setting.getKey(), setting.getValue()));
        }
      }
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Opens a connection that speaks the replication protocol (PostgreSQL documentation, "Streaming
   * Replication Protocol"); it takes one of the server's {@code max_wal_senders}.
   *
   * <p>To the agent's own server it is a connection to a database. That answers {@code
   * IDENTIFY_SYSTEM} as a physical one does, but {@code pg_hba.conf} treats it as an ordinary
   * login: an agent that can monitor its server can also fence it.
   */
  public Connection openReplication(String applicationName, Duration answerTimeout)
      throws SQLException {
    var properties = properties(applicationName, answerTimeout);
    PGProperty.REPLICATION.set(properties, own.isPresent() ? "database" : "true");
    PGProperty.OPTIONS.set(
        properties, SessionSettings.options(sessionSettings(own.flatMap(PgVersion::majorOf))));
    PGProperty.PREFER_QUERY_MODE.set(properties, "simple");
    return connect(properties);
  }

  /**
   * Closes a connection after a delay. Ending a session costs the server up to 10 ms of CPU, which
   * would delay a promotion.
   */
  public static void closeLater(Connection connection) {
    BackgroundTask.start(
        "close session",
        () -> {
          try (connection) {
            Thread.sleep(CLOSE_AFTER);
          } catch (SQLException e) {
            // The server has ended it.
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private Properties properties(String applicationName, Duration answerTimeout) {
    var properties = new Properties();
    PGProperty.USER.set(properties, credentials.username());
    credentials.password().ifPresent(password -> PGProperty.PASSWORD.set(properties, password));
    PGProperty.APPLICATION_NAME.set(properties, applicationName);
    PGProperty.ASSUME_MIN_SERVER_VERSION.set(properties, "12");
    PGProperty.CONNECT_TIMEOUT.set(properties, seconds(CONNECT_TIMEOUT));
    PGProperty.SOCKET_TIMEOUT.set(properties, seconds(answerTimeout));
    PGProperty.TCP_KEEP_ALIVE.set(properties, true);
    PGProperty.GSS_ENC_MODE.set(properties, "disable");
    // No limit is needed: only configured servers are contacted, and LoginKeys caches the result.
    PGProperty.SCRAM_MAX_ITERATIONS.set(properties, 0);
    return properties;
  }

  private Connection connect(Properties properties) throws SQLException {
    var socket = BY_SOCKET.containsKey(this) ? own : socketOf;
    if (socket.isPresent()) {
      var connection = bySocket(socket.get(), properties);
      if (connection.isPresent()) {
        return connection.get();
      }
    }
    BY_SOCKET.remove(this);
    var refusals = new ArrayList<SQLException>();
    for (var route : routes()) {
      try {
        var connection =
            AcceptedPasswords.logIn(server, credentials, properties, it -> connect(route, it));
        ROUTES.put(this, route);
        return connection;
      } catch (SQLException e) {
        var _ = ROUTES.remove(this);
        if (refusals.isEmpty() && WRONG_PASSWORD.equals(e.getSQLState())) {
          // The data may be older or newer than the password, and the socket may need none.
          refusals.add(e);
          break;
        }
        if (refusals.isEmpty() && !REFUSED.equals(e.getSQLState())) {
          throw e;
        }
        refusals.add(e);
      }
    }
    if (socket.isEmpty() && own.isPresent()) {
      var connection = bySocket(own.get(), properties);
      if (connection.isPresent()) {
        BY_SOCKET.put(this, refusals);
        return connection.get();
      }
    }
    throw refusals.getFirst();
  }

  /**
   * Empty if the server has no visible socket or refuses the login there.
   *
   * @throws SQLException for any other failure, which would affect TCP too
   */
  private Optional<Connection> bySocket(Path dataDir, Properties properties) throws SQLException {
    try {
      return AcceptedPasswords.logIn(
          server, credentials, properties, it -> LocalSocket.connect(dataDir, database, it));
    } catch (SQLException e) {
      if (LocalSocket.isTurnedAway(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * The addresses and TLS modes to try, in order. On loopback, TLS is used only if the server
   * requires it, or it is another member's and the role has TLS options. The driver's own fallback
   * also runs after a timeout, which would double the wait.
   */
  private Set<Route> routes() {
    var routes = new LinkedHashSet<Route>();
    Optional.ofNullable(ROUTES.get(this)).ifPresent(routes::add);
    if ((own.isPresent() || credentials.tls().isEmpty()) && isLoopback(server.host())) {
      routes.add(new Route(server, "disable"));
      routes.add(new Route(server, "require"));
    } else {
      routes.add(new Route(server, encryption()));
    }
    otherwise.ifPresent(it -> routes.add(new Route(it, encryption())));
    return routes;
  }

  private String encryption() {
    return new TlsOptions(credentials.tls()).mode();
  }

  private Connection connect(Route route, Properties properties) throws SQLException {
    var options = new TreeMap<>(credentials.tls());
    options.put("sslmode", route.encryption);
    return own.isPresent()
        ? TcpLogin.openOwn(route.server, database, new TlsOptions(options), properties)
        : TcpLogin.open(route.server, database, new TlsOptions(options), properties);
  }

  /** The address to connect to for an entry of {@code listen_addresses}. */
  private static String reachable(String listened) {
    return switch (listened.strip()) {
      case "", "*", "0.0.0.0" -> "127.0.0.1";
      case "::" -> "::1";
      case String host -> host;
    };
  }

  private static boolean isLoopback(String host) {
    return resolved(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  private static Optional<InetAddress> resolved(String host) {
    try {
      return Optional.of(InetAddress.getByName(host));
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }

  /** The driver uses whole seconds, and treats 0 as no timeout. */
  private static int seconds(Duration duration) {
    return Math.toIntExact(Math.max(1, duration.plusMillis(999).toSeconds()));
  }
}
