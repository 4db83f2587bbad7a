package dev.matriarch.multijvm.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.Sockets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.postgresql.PGConnection;

/**
 * Finds wrong results that come without an error, when a route does not keep each client's session.
 * There are more clients than PgBouncers, so that some share one.
 */
final class SessionChecks implements AutoCloseable {
  enum Check {
    ISOLATION_LEVEL,
    SCHEMA,
    TENANT_SETTING,
    ADVISORY_LOCK,
    LISTEN,
    PDO_COMMITS
  }

  private static final int CLIENTS = 8;
  private static final int NOTIFICATION_TIMEOUT_MS = 5000;
  private static final String SERIALIZATION_FAILURE = "40001";

  private final RoutedCluster cluster;
  private final String route;
  private final JvmNode primary;
  private final List<Connection> clients = new ArrayList<>();

  private SessionChecks(RoutedCluster cluster, String route) {
    this.cluster = cluster;
    this.route = "--route=" + route;
    primary = cluster.hosts().leader();
  }

  /** Runs each check with new clients. It leaves its tables, so it runs once in a cluster. */
  static Set<Check> failing(RoutedCluster cluster, String route) throws SQLException {
    var failing = EnumSet.noneOf(Check.class);
    for (var check : Check.values()) {
      try (var checks = new SessionChecks(cluster, route)) {
        if (!checks.passes(check)) {
          failing.add(check);
        }
      }
    }
    return failing;
  }

  private boolean passes(Check check) throws SQLException {
    connect();
    return switch (check) {
      case ISOLATION_LEVEL -> noSerializableUpdateIsLost();
      case SCHEMA -> eachClientWritesIntoItsSchema();
      case TENANT_SETTING -> eachTenantReadsItsOwnRows();
      case ADVISORY_LOCK -> oneClientGetsTheLock();
      case LISTEN -> eachListenerIsNotified();
      case PDO_COMMITS -> eachCommitOfPdoIsStored();
    };
  }

  private void connect() throws SQLException {
    var properties = new Properties();
    properties.setProperty("password", RoutedCluster.PASSWORD);
    properties.setProperty("socketFactory", Sockets.class.getName());
    properties.setProperty("socketFactoryArg", cluster.hosts().network().clients());
    while (clients.size() < CLIENTS) {
      clients.add(DriverManager.getConnection(cluster.dsn("jdbc", route), properties));
    }
  }

  /** All clients read a counter, and then each writes what it has read, plus one. */
  private boolean noSerializableUpdateIsLost() throws SQLException {
    primary.execute("CREATE TABLE counter AS SELECT 0 AS value; GRANT ALL ON counter TO PUBLIC");
    for (var client : clients) {
      client.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
      client.setAutoCommit(false);
    }
    var read = new ArrayList<String>();
    for (var client : clients) {
      read.add(value(client, "SELECT value FROM counter"));
    }
    var committed = 0;
    for (var client : clients) {
      try {
        execute(client, "UPDATE counter SET value = 1 + " + read.removeFirst());
        client.commit();
        committed++;
      } catch (SQLException e) {
        if (!SERIALIZATION_FAILURE.equals(e.getSQLState())) {
          throw e;
        }
        client.rollback();
      }
    }
    return primary.query("SELECT value FROM counter").contains(Integer.toString(committed));
  }

  private boolean eachClientWritesIntoItsSchema() throws SQLException {
    for (var number = 0; number < CLIENTS; number++) {
      primary.execute(
          "CREATE SCHEMA s%d AUTHORIZATION %s CREATE TABLE notes (client int)"
              .formatted(number, RoutedCluster.ROLE));
      clients.get(number).setSchema("s" + number);
    }
    var right = true;
    for (var number = 0; number < CLIENTS; number++) {
      execute(clients.get(number), "INSERT INTO notes VALUES (%d)".formatted(number));
      right &=
          primary
              .query("SELECT client FROM s%d.notes".formatted(number))
              .equals(List.of("" + number));
    }
    return right;
  }

  private boolean eachTenantReadsItsOwnRows() throws SQLException {
    primary.execute(
        """
        CREATE TABLE invoices AS SELECT generate_series(0, %d)::text AS tenant;
        ALTER TABLE invoices ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON invoices USING (tenant = current_setting('app.tenant', true));
        GRANT SELECT ON invoices TO PUBLIC
        """
            .formatted(CLIENTS - 1));
    for (var number = 0; number < CLIENTS; number++) {
      execute(clients.get(number), "SET app.tenant = " + number);
    }
    var right = true;
    for (var number = 0; number < CLIENTS; number++) {
      right &=
          value(clients.get(number), "SELECT array_agg(tenant) FROM invoices")
              .equals("{%d}".formatted(number));
    }
    return right;
  }

  private boolean oneClientGetsTheLock() throws SQLException {
    var holders = 0;
    for (var client : clients) {
      holders += Integer.parseInt(value(client, "SELECT pg_try_advisory_lock(1)::int"));
    }
    return holders == 1;
  }

  private boolean eachListenerIsNotified() throws SQLException {
    for (var client : clients) {
      execute(client, "LISTEN orders");
    }
    primary.execute("NOTIFY orders");
    for (var client : clients) {
      if (client.unwrap(PGConnection.class).getNotifications(NOTIFICATION_TIMEOUT_MS).length != 1) {
        return false;
      }
    }
    return true;
  }

  private boolean eachCommitOfPdoIsStored() {
    primary.execute("CREATE TABLE receipts (number int); GRANT INSERT ON receipts TO PUBLIC");
    var committed =
        new Launch(List.of("" + Unpacked.path("drivers", "pdo"), cluster.dsn("libpq", route)))
            .inside(Optional.of(cluster.hosts().network().clients()))
            .with(Map.of("PGPASSWORD", RoutedCluster.PASSWORD))
            .require()
            .strip();
    return primary.query("SELECT count(*) FROM receipts").contains(committed);
  }

  private static void execute(Connection client, String sql) throws SQLException {
    try (var statement = client.createStatement()) {
      statement.execute(sql);
    }
  }

  private static String value(Connection client, String sql) throws SQLException {
    try (var statement = client.createStatement();
        var rows = statement.executeQuery(sql)) {
      rows.next();
      return String.valueOf(rows.getString(1));
    }
  }

  @Override
  public void close() throws SQLException {
    for (var client : clients) {
      client.close();
    }
    // A PgBouncer would pass their settings on to later clients.
    primary.query(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '%s'"
            .formatted(RoutedCluster.ROLE));
  }
}
