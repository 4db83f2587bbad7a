package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.connection.Sql.execute;
import static dev.matriarch.postgres.sql.Roles.ask;
import static dev.matriarch.postgres.sql.Roles.quote;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.password.LookupLogins;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.Security;
import java.sql.Connection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The function that gives PgBouncer a role's password, if that role may log in to the current
 * database. Each database has it, because PgBouncer 1.18 looks passwords up nowhere else.
 *
 * <p>For any other name it returns a verifier that no password matches, with the role's own salt or
 * a constant one for that name, and with one of the iteration counts that roles have. With no row,
 * PgBouncer would tell anyone that the role does not exist.
 *
 * <p>It is in {@code information_schema}, where a database's owner can create nothing, and which
 * {@code pg_dump} leaves out.
 *
 * @param role the lookup role
 * @param barred roles that it refuses; with any, it also bars all superusers
 */
public record LookupFunction(String role, List<String> barred) {
  private static final String BARE_NAME = "matriarch_password";
  public static final String NAME = "information_schema." + BARE_NAME;
  public static final String QUERY = "SELECT * FROM " + NAME + "($1)";

  /**
   * How the leader's problem begins. Other agents look for it before they first use the function.
   */
  public static final String FAILURE = "could not create PgBouncer's lookup function";

  /** One name for all, because PgBouncer never frees the user and the pool of a name. */
  private static final String REFUSED = "(unknown or refused role)";

  /** A stored key is a SHA-256 hash, so no password has one of zeros. */
  private static final String IMPOSSIBLE_KEYS = "$%1$s=:%1$s=".formatted("A".repeat(43));

  public static LookupFunction of(String role, PostgresSettings settings, Security security) {
    return new LookupFunction(role, security.pgbouncerHba() ? settings.clusterRoles() : List.of());
  }

  /**
   * A statement that delays a new session of {@code user} for up to 10 s while the function is
   * missing, as in a new or upgraded database. The database's owner can set {@code search_path}.
   */
  public static String awaitedBy(String user) {
    return "do "
        + Sql.literal(
            "begin for i in 1..100 loop exit when session_user operator(pg_catalog.<>) %s; exit when exists (select from pg_catalog.pg_proc where proname operator(pg_catalog.=) '%s'); perform pg_catalog.pg_sleep(0.1); end loop; end"
                .formatted(Sql.literal(user), BARE_NAME));
  }

  /** Creates or corrects it in the database of a superuser's connection. */
  public Outcome ensure(Connection connection) {
    return Roles.inTransaction(
        connection,
        "define it",
        () -> {
          var signature = NAME + "(text)";
          if (ask(
              connection,
              "SELECT EXISTS (SELECT FROM pg_proc WHERE oid = to_regprocedure(?) AND prosrc = ? AND"
                  + " prosecdef AND has_function_privilege(?, oid, 'execute') AND"
                  + " has_schema_privilege(?, pronamespace, 'usage'))",
              signature,
              body(),
              role,
              role)) {
            return;
          }
          // Ordinary event triggers then do not fire.
          execute(connection, "SET LOCAL session_replication_role = replica");
          execute(
              connection,
              "CREATE OR REPLACE FUNCTION %s RETURNS TABLE (name name, secret text) LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %s"
                  .formatted(signature, Sql.literal(body())));
          execute(connection, "REVOKE ALL ON FUNCTION %s FROM PUBLIC".formatted(signature));
          execute(
              connection, "GRANT EXECUTE ON FUNCTION %s TO %s".formatted(signature, quote(role)));
          execute(connection, "GRANT USAGE ON SCHEMA information_schema TO " + quote(role));
        });
  }

  /** It checks its caller, because default privileges can grant {@code EXECUTE} to other roles. */
  private String body() {
    return """
    SELECT coalesce(admitted.rolname, %s), coalesce(admitted.rolpassword,
      coalesce(substring(named.rolpassword, '^SCRAM-SHA-256[$][^$]+'), coalesce(mock.head, 'SCRAM-SHA-256$4096') || ':'
        || encode(substr(sha256(textsend(concat($1, ':', own.rolpassword))), 1, 16), 'base64'))
      || %s)
    FROM pg_database db
    LEFT JOIN pg_authid own ON own.rolname = %s
    LEFT JOIN LATERAL (SELECT head FROM (SELECT DISTINCT split_part(rolpassword, ':', 1) FROM pg_authid
        WHERE starts_with(rolpassword, 'SCRAM-SHA-256$')) used (head)
      ORDER BY sha256(textsend(concat($1, ':', own.rolpassword, head))) LIMIT 1) mock ON true
    LEFT JOIN pg_authid named ON named.rolname = $1
    LEFT JOIN LATERAL (SELECT named.rolname, named.rolpassword
      WHERE named.rolcanlogin AND named.rolpassword IS NOT NULL
        AND (named.rolvaliduntil IS NULL OR named.rolvaliduntil >= now())
        AND db.datallowconn AND (named.rolsuper OR (named.rolconnlimit <> 0 AND db.datconnlimit <> 0))
        AND has_database_privilege(named.oid, db.oid, 'connect')%s) admitted ON true
    WHERE db.datname = current_database() AND session_user IN (%s)
    """
        .formatted(
            Sql.literal(REFUSED),
            Sql.literal(IMPOSSIBLE_KEYS),
            Sql.literal(role),
            barred.isEmpty()
                ? ""
                : " AND NOT named.rolsuper AND named.rolname NOT IN (%s)".formatted(listed(barred)),
            listed(List.of(role, LookupLogins.spareOf(role))));
  }

  private static String listed(List<String> names) {
    return names.stream().map(Sql::literal).collect(Collectors.joining(", "));
  }
}
