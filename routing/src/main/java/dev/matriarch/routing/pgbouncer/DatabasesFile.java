package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.sql.LookupFunction;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.ReloadRules.Loaded;
import dev.matriarch.protocol.pooler.ReloadRules.Wanted;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** {@code pgbouncer.ini} in the agent's directory, which the operator's file includes. */
public record DatabasesFile(Path path) {
  /** The entry from which the target is read back; {@code *} is not listed until it is used. */
  private static final String PROBE = "matriarch";

  /** The options of an entry that must serve no client. */
  static final String NOT_POOLED = "dbname=matriarch_not_pooled";

  /**
   * Otherwise a PgBouncer whose agent is down would serve a former primary's stale rows. It also
   * runs as {@code auth_user}, in databases whose owners can set {@code search_path}.
   */
  private static final String REFUSE_STANDBY =
      "select pg_catalog.pg_terminate_backend(pg_catalog.pg_backend_pid())"
          + " where pg_catalog.pg_is_in_recovery()";

  private static final String HEAD = "; Written by Matriarch. Do not edit.\n[databases]\n";

  /**
   * The first and the last entry have the checksum of the text as their database. A reload stops at
   * an invalid entry, keeps those before it, and may report no error.
   */
  private static final String BEGIN = "matriarch_begin";

  private static final String END = "matriarch_end";

  private static final Pattern ENTRY =
      Pattern.compile(
          "(?m)^(?:\"((?:[^\"]|\"\")++)\"|(\\S+)) = host='[^']*' port=\\d+"
              + " connect_query='(?:[^']|'')*+' ?(.*)$");

  /**
   * All that the file depends on. It changes with the login settings: an entry made from {@code *}
   * adopts another {@code auth_user} only if its line changes.
   */
  record Content(Endpoint primary, SortedMap<String, String> databases, LoginFiles.Written logins) {
    String text() {
      var marker = " = host=/nonexistent dbname=%s\n".formatted(wanted().checksum());
      return HEAD + BEGIN + marker + body() + END + marker;
    }

    Wanted wanted() {
      return new Wanted(primary, "%08x".formatted(body().hashCode()));
    }

    private String body() {
      var onConnect =
          REFUSE_STANDBY
              + logins.caller().map(it -> "; " + LookupFunction.awaitedBy(it)).orElse("");
      var entries = new TreeMap<>(databases);
      entries.putIfAbsent(PROBE, databases.getOrDefault("*", NOT_POOLED));
      var text = new StringBuilder();
      if (!logins.text().isEmpty()) {
        text.append("; Checksum of the login settings: %08x\n".formatted(logins.text().hashCode()));
      }
      entries.forEach((name, options) ->
          text.append(
              "%s = host='%s' port=%d connect_query='%s' %s"
                      .formatted(
                          // PgBouncer 1.18 and 1.24 reject quoted names.
                          name.matches("[\\w.-]+|[*]") ? name : quoted(name),
                          // The address comes from another member.
                          primary.host().replaceAll("[\\p{Cntrl}']", ""),
                          primary.port(),
                          onConnect.replace("'", "''"),
                          options)
                      .strip()
                  + "\n"));
      return text.toString();
    }
  }

  public static DatabasesFile of(AgentSettings settings) {
    return new DatabasesFile(settings.cluster().dataDir().resolve("pgbouncer.ini"));
  }

  /** The target that PgBouncer has loaded. */
  public static Optional<Endpoint> loadedTarget(Console console) throws IOException {
    return loaded(console).target();
  }

  static Loaded loaded(Console console) throws IOException {
    var rows = new HashMap<String, Map<String, String>>();
    console
        .run("SHOW DATABASES", it -> it.getOrDefault("name", "").startsWith(PROBE))
        .forEach(it -> rows.put(it.getOrDefault("name", ""), it));
    var checksum = rows.getOrDefault(BEGIN, Map.of()).getOrDefault("database", "");
    var isWhole = checksum.equals(rows.getOrDefault(END, Map.of()).getOrDefault("database", ""));
    return new Loaded(targetOf(rows.getOrDefault(PROBE, Map.of())).filter(_ -> isWhole), checksum);
  }

  static boolean isOmittedBy(OperatorFile own) {
    return !own.isUnread() && !own.databases().contains(BEGIN);
  }

  /** The options of each database in a {@link Content#text}. */
  static SortedMap<String, String> entries(String text) {
    var entries = new TreeMap<String, String>();
    ENTRY
        .matcher(text)
        .results()
        .forEach(it ->
            entries.put(
                it.group(1) == null ? it.group(2) : it.group(1).replace("\"\"", "\""),
                it.group(3)));
    return entries;
  }

  /** The target in a row of {@code SHOW DATABASES}. */
  static Optional<Endpoint> targetOf(Map<String, String> database) {
    return Optional.of(database)
        .filter(it -> !it.getOrDefault("host", "").isBlank())
        .map(it -> Endpoint.parse(it.get("host") + ":" + it.get("port")));
  }

  /**
   * Whether its entries have followed a change of {@code auth_user}; any reload can change the
   * setting itself.
   */
  boolean hasCaller(String role) throws IOException {
    return LoginFiles.read(path).contains(LookupFunction.awaitedBy(role).replace("'", "''"));
  }

  /** For the file and for the console. */
  static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  /** Creates it if it is missing, because PgBouncer does not start without it. */
  String read(OsUser user) throws IOException {
    if (Files.notExists(path)) {
      write(HEAD, user);
    }
    return new String(Files.readAllBytes(path), StandardCharsets.UTF_8);
  }

  /**
   * Replaces it, readable only for its user: options may have passwords. Clients may be waiting, so
   * it is not synced; after a crash the agent writes it again.
   */
  void write(String text, OsUser user) throws IOException {
    AtomicWriter.at(path).ownedBy(user.fileOwner()).unsynced().replace(text);
  }
}
