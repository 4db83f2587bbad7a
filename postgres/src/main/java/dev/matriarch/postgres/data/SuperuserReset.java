package dev.matriarch.postgres.data;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.postgres.Outcome;
import org.postgresql.util.PasswordUtil;

/**
 * Creates or updates the configured superuser in restored data, so that the backup's credentials
 * are not needed.
 */
public record SuperuserReset(SingleUser server, Credentials superuser) {
  public Outcome run() {
    return switch (server.run(statement())) {
      case Outcome.Done _ -> new Outcome.Done("the superuser is " + superuser.username());
      case Outcome.Failed(var why) ->
          new Outcome.Failed(
              "could not set the password of the superuser %s: %s"
                  .formatted(superuser.username(), why));
    };
  }

  private String statement() {
    var name = '"' + superuser.username().replace("\"", "\"\"") + '"';
    var password =
        superuser
            .password()
            .map(it -> " PASSWORD " + literal(PasswordUtil.encodeScramSha256(it.toCharArray())))
            .orElse("");
    var body =
        "BEGIN IF NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = %s) THEN CREATE ROLE %s; END IF; ALTER ROLE %s LOGIN SUPERUSER%s; END"
            .formatted(literal(superuser.username()), name, name, password);
    return "DO %s;%n%n".formatted(literal(body));
  }

  private static String literal(String text) {
    return "'" + text.replace("'", "''") + "'";
  }
}
