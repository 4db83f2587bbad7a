package dev.matriarch.routing.pgbouncer;

import dev.matriarch.postgres.sql.LookupFunction;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * PgBouncer's {@code auth_query}, which must return no row for a role whose password is expired or
 * missing. Before 1.26.2, PgBouncer takes a null password for a publicly known one
 * (CVE-2026-145678).
 */
public record AuthQuery(String text) {
  public static final String HINT =
      "Run `matriarch install` as root. If that does not repair it, make auth_query return only"
          + " rows whose password IS NOT NULL and has not expired, and reload PgBouncer.";

  /** For as long as the leader provides no lookup function. */
  public static final String ON_CATALOG =
      "SELECT rolname, rolpassword FROM pg_catalog.pg_authid WHERE rolname OPERATOR(pg_catalog.=)"
          + " $1 AND rolcanlogin AND rolpassword IS NOT NULL AND (rolvaliduntil IS NULL OR"
          + " rolvaliduntil OPERATOR(pg_catalog.>=) pg_catalog.now())";

  private static final String FIRST_RELEASED =
      "SELECT rolname, CASE WHEN rolvaliduntil OPERATOR(pg_catalog.<) pg_catalog.now() THEN NULL"
          + " ELSE rolpassword END FROM pg_catalog.pg_authid WHERE rolname OPERATOR(pg_catalog.=)"
          + " $1 AND rolcanlogin";

  private static final Logger LOG = LoggerFactory.getLogger(AuthQuery.class);

  /** Identifies the query that 0.4.0 installed, also if the operator has added conditions. */
  private static final String NULL_IF_EXPIRED = "pg_catalog.now() THEN NULL ELSE rolpassword END";

  private static final String FILTER = ") AS lookup (name, secret) WHERE secret IS NOT NULL";
  private static final Pattern LINE = Pattern.compile("(?m)^(\\h*auth_query\\h*=\\h*)(.*)");
  private static final Pattern NULL_TEST = Pattern.compile("(?i)\\bIS\\s+NOT\\s+NULL\\b");

  /** The query that PgBouncer is using. */
  public static AuthQuery loaded(Console console) throws IOException {
    return new AuthQuery(console.setting("auth_query"));
  }

  /**
   * Repairs an unsafe query in PgBouncer's file, and reloads it. {@code SET} would last only until
   * the next reload, and takes no long values.
   */
  static void repair(Console console) throws IOException {
    if (!loaded(console).isUnsafe()) {
      return;
    }
    var file = Path.of(console.setting("conffile"));
    try {
      if (file.isAbsolute()) {
        rewrite(file);
      }
    } catch (IOException e) {
      LOG.warn("could not repair auth_query in {}: {}", file, e.toString());
    }
    var _ = console.ask("RELOAD");
    if (loaded(console).isUnsafe()) {
      LOG.warn("PgBouncer's auth_query admits roles with an expired or no password. {}", HINT);
    } else {
      LOG.warn(
          "repaired auth_query in {}, which admitted roles with an expired or no password", file);
    }
  }

  /**
   * In place, because the directory may be root's. The text only grows, so nothing is truncated.
   */
  private static void rewrite(Path file) throws IOException {
    var found = Files.readString(file, StandardCharsets.ISO_8859_1);
    var repaired = repairedIn(found);
    if (repaired.length() > found.length()) {
      Files.writeString(
          file,
          repaired,
          StandardCharsets.ISO_8859_1,
          StandardOpenOption.WRITE,
          StandardOpenOption.SYNC);
    }
  }

  /** The text of a {@code pgbouncer.ini}, in which only an unsafe query has changed. */
  public static String repairedIn(String configuration) {
    return LINE.matcher(configuration)
        .replaceAll(it ->
            Matcher.quoteReplacement(
                it.group(1) + new AuthQuery(it.group(2)).repaired().orElse(it.group(2))));
  }

  /** Whether it is known to return null passwords. The operator's own query may do so too. */
  public boolean isUnsafe() {
    return text.contains(NULL_IF_EXPIRED) && !isRepaired();
  }

  boolean isRepaired() {
    return text.contains(FILTER);
  }

  /** Whether an earlier version has installed it, and the operator has not edited it. */
  public boolean isShipped() {
    return Set.of(
            ON_CATALOG, FIRST_RELEASED, new AuthQuery(FIRST_RELEASED).repaired().orElseThrow())
        .contains(text);
  }

  public boolean callsFunction() {
    return text.contains(LookupFunction.NAME);
  }

  public boolean testsForNull() {
    return callsFunction() || NULL_TEST.matcher(text).find();
  }

  /** A subquery keeps the operator's edits, but cannot end in a comment or be two statements. */
  private Optional<String> repaired() {
    return Optional.of(text)
        .filter(_ -> isUnsafe())
        .map(it -> it.replaceFirst("[;\\s]+$", ""))
        .filter(it -> !it.contains(";") && !it.contains("--"))
        .map(it -> "SELECT * FROM (" + it + FILTER);
  }
}
