package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.EffectiveHba;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Finds out whether the primary's {@code pg_hba} locks out the PgBouncer of this host. It blocks.
 */
record PrimaryLogin(PostgresHost host) {
  private static final String NOT_ADMITTED = "28000";

  /**
   * The local rules only raise the suspicion, because the primary may have others, or see another
   * address. A login alone would not do: it cannot know the applications' roles and databases.
   */
  Optional<String> refusal(DynamicSettings dynamic, Endpoint primary, boolean usesLookupRole)
      throws IOException {
    var address = host.settings().connectAddress().host();
    try {
      return new PoolerAccess(new EffectiveHba(host.agent(), dynamic).text(), host.settings())
          .refusedRole(address)
          .filter(it -> (usesLookupRole || it.equals(PoolerAccess.ANY)) && isRefused(it, primary))
          .map(it -> PoolerAccess.text(it, address));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /** Without a password the attempt ends when the server asks for one. */
  private static boolean isRefused(String role, Endpoint primary) {
    try {
      PgConnection.to(primary, new PostgresSettings.Credentials(role, Optional.empty()))
          .checkLogin();
      return false;
    } catch (SQLException e) {
      return NOT_ADMITTED.equals(e.getSQLState())
          && String.valueOf(e.getMessage()).contains("pg_hba.conf");
    }
  }
}
