package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** Tests what a new client gets from the local server. All methods block. */
public record LoginProbe(PgConnection server, Duration timeout) {

  private static final int CONNECT_TIMEOUT_MS = 2000;

  /**
   * The agent is admitted to the reserved connections, so it counts the others. Agents are no
   * applications, nor are administrators and monitoring on this host. The session overrides the
   * read-only default, so that is taken from the files.
   */
  private static final String SQL =
      """
      WITH files AS MATERIALIZED (SELECT * FROM pg_file_settings)
      SELECT count(*) FILTER (WHERE backend_type = 'client backend')
               >= current_setting('max_connections')::int
                  - current_setting('superuser_reserved_connections')::int
                  - coalesce(current_setting('reserved_connections', true)::int, 0),
             1000 * extract(epoch FROM clock_timestamp() - max(query_start) FILTER (
               WHERE backend_type = 'client backend'
                 AND application_name !~ '^(Patroni|Matriarch)'
                 AND (NOT (client_addr << '127.0.0.0/8' OR client_addr = '::1')
                      OR NOT pg_has_role(usesysid, 'pg_monitor', 'member')))),
             bool_or(wait_event IN ('RecoveryWalStream', 'RecoveryRetrieveRetryInterval')),
             CASE WHEN NOT pg_is_in_recovery() THEN
               (SELECT setting ~* '^(on|[ty1])' FROM files
                WHERE lower(name) = 'default_transaction_read_only' ORDER BY seqno DESC LIMIT 1)
               AND NOT EXISTS (SELECT FROM pg_db_role_setting
                               WHERE setconfig::text ~ 'default_transaction_read_only') END,
             EXISTS (SELECT FROM files WHERE lower(name) = 'session_preload_libraries' AND setting <> '')
      FROM pg_stat_activity WHERE pid <> pg_backend_pid()\
      """;

  public LoginAnswer attempt(ProcessId postmaster) {
    var began = HostClock.now();
    try (var connection = server.open(PgConnection.SHORT_JOB, timeout);
        var statement = connection.createStatement();
        var row = statement.executeQuery(SQL)) {
      row.next();
      if (row.getBoolean(1)) {
        return new LoginAnswer.Failed(LoginFault.OVERLOADED, "max_connections is reached");
      }
      var missing = row.getBoolean(5) ? missingLibrary() : Optional.<LoginAnswer.Failed>empty();
      if (missing.isPresent()) {
        return missing.get();
      }
      var age = Duration.ofMillis(Math.max(0, (long) row.getDouble(2)));
      var lastQuery = row.wasNull() ? Optional.<Duration>empty() : Optional.of(age);
      return new LoginAnswer.Accepted(lastQuery, row.getBoolean(3), row.getBoolean(4));
    } catch (SQLException e) {
      var failure = LoginErrors.classify(e);
      if (failure.fault() != LoginFault.SILENT) {
        return failure;
      }
      if (postmaster.isSuspended()) {
        return new LoginAnswer.Failed(LoginFault.BROKEN, "the postmaster is suspended by a signal");
      }
      return WriteProbe.waitsForCpu(postmaster, OptionalInt.empty(), HostClock.now().minus(began))
          ? new LoginAnswer.Failed(LoginFault.OVERLOADED, "a new connection waits for a CPU")
          : failure;
    }
  }

  /** The agent's own sessions load no libraries, so this takes an ordinary one. */
  private Optional<LoginAnswer.Failed> missingLibrary() {
    var ordinary =
        new PgConnection(
            server.server(),
            server.otherwise(),
            server.socketOf(),
            server.database(),
            server.credentials());
    try {
      ordinary.open(PgConnection.SHORT_JOB, timeout).close();
      return Optional.empty();
    } catch (SQLException e) {
      return Optional.of(LoginErrors.classify(e))
          .filter(it -> it.fault() == LoginFault.MISSING_LIBRARY);
    }
  }

  /** Whether another server accepts a TCP connection. That needs no role, and logs no error. */
  public static boolean connects(Endpoint peer) {
    try {
      // As libpq does, because the server may listen on only one address of its name.
      return Stream.of(InetAddress.getAllByName(peer.host()))
          .anyMatch(it -> connects(new InetSocketAddress(it, peer.port())));
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean connects(InetSocketAddress address) {
    try (var socket = new Socket()) {
      socket.connect(address, CONNECT_TIMEOUT_MS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
