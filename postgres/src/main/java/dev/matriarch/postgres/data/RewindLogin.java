package dev.matriarch.postgres.data;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.model.Endpoint;
import java.sql.SQLException;
import java.util.Optional;

/** The login with which pg_rewind would read from {@code source}. Both checks block. */
public record RewindLogin(EffectiveLogins logins, Endpoint source) {
  /** The server's message and the remedy. Empty also if the server does not respond. */
  public Optional<String> refusal() {
    try {
      PgConnection.to(source, logins.rewind()).checkLogin();
      return Optional.empty();
    } catch (SQLException e) {
      return Optional.of(e).filter(PgConnection::isRefusal).map(it -> describe(source, it));
    }
  }

  /** Whether the source admits the replication role, which a clone uses instead. */
  public boolean admitsClone() {
    try {
      var _ =
          new ReplicationProtocol(PgConnection.to(source, logins.replication())).identifySystem();
      return true;
    } catch (SQLException _) {
      return false;
    }
  }

  static String describe(Endpoint source, SQLException refusal) {
    return "%s refuses the login: %s. Check the role, postgresql.authentication and pg_hba.conf."
        .formatted(source.format(), refusal.getMessage());
  }
}
