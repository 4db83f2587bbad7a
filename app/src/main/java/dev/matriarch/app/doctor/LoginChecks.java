package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.LOGINS;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Opens new connections with the roles of the configuration file. Standbys are tried too: any of
 * them may be the next primary.
 */
final class LoginChecks {
  /** The server is starting or shutting down. */
  private static final String CANNOT_CONNECT_NOW = "57P03";

  private static final String TOO_MANY_CONNECTIONS = "53300";

  static final String SERVER_FULL =
      "The server has no free connection. Find their users in pg_stat_activity, and reduce the"
          + " applications' pools or raise max_connections.";

  private LoginChecks() {}

  private interface Login {
    void run() throws SQLException;
  }

  static List<Finding> of(AgentSettings own, DynamicSettings dynamic, List<Peer> peers) {
    var settings = own.postgresql().orElseThrow();
    var logins = EffectiveLogins.of(own, dynamic);
    var findings = new ArrayList<Finding>();
    findings.add(
        RunningPostmaster.find(settings.dataDir()).isPresent()
            ? attempt("superuser", "the local server", PgConnection.local(settings)::checkLogin)
            : notRunning("this host"));
    var servers = peers.stream().filter(it -> it.service() == Peer.Service.POSTGRESQL).toList();
    Concurrently.map(servers, it -> remote(settings, logins, dynamic, it))
        .forEach(findings::addAll);
    return findings;
  }

  private static List<Finding> remote(
      PostgresSettings settings, EffectiveLogins logins, DynamicSettings dynamic, Peer peer) {
    if (peer.state() != Peer.State.RUNNING) {
      return List.of(notRunning(peer.name()));
    }
    var stream = new ReplicationProtocol(PgConnection.to(peer.address(), logins.replication()));
    var replication = attempt("replication", peer.name(), stream::identifySystem);
    if (!settings.rewinds(dynamic)) {
      return List.of(replication);
    }
    return List.of(
        replication,
        attempt(
            settings.rewind().isPresent() ? "rewind" : "superuser",
            peer.name() + " for pg_rewind",
            PgConnection.to(peer.address(), logins.rewind())::checkLogin));
  }

  private static Finding attempt(String role, String server, Login login) {
    try {
      login.run();
      return LOGINS.ok("the %s role can log in to %s".formatted(role, server));
    } catch (SQLException e) {
      if (CANNOT_CONNECT_NOW.equals(e.getSQLState())) {
        return LOGINS.unknown(
            "the login of the %s role to %s was not checked: %s"
                .formatted(role, server, e.getMessage()),
            HostChecks.AFTER_START);
      }
      return LOGINS.error(
          "the %s role could not log in to %s: %s".formatted(role, server, e.getMessage()),
          TOO_MANY_CONNECTIONS.equals(e.getSQLState())
              ? SERVER_FULL
              : "Check postgresql.authentication.%s on this host, and pg_hba.conf of that server."
                  .formatted(role));
    }
  }

  private static Finding notRunning(String where) {
    return LOGINS.unknown(
        "logins to PostgreSQL on %s were not checked: it is not running".formatted(where),
        HostChecks.AFTER_START);
  }
}
