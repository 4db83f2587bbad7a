package dev.matriarch.routing.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.conf.EffectiveHba;
import dev.matriarch.postgres.conf.PoolerHba;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.sql.LookupFunction;
import dev.matriarch.protocol.password.LookupLogins;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * The files in the agent's directory that tell PgBouncer how to authenticate clients and the
 * primary. The settings also carry the {@link StatementIsolation}, the pool size and TCP
 * keepalives.
 */
public record LoginFiles(Path directory) {
  private static final String HEAD = "Written by Matriarch. Do not edit.";

  static final String POOL_SIZE = "default_pool_size";
  private static final long DEFAULT_POOL_SIZE = 20;

  /**
   * They end a query on a dead host after 15 s, also if the target stays the same; the kernel's
   * defaults take two hours. PgBouncer applies them to its clients too.
   */
  private static final Map<String, String> KEEPALIVES =
      Map.of("tcp_keepidle", "5", "tcp_keepintvl", "2", "tcp_keepcnt", "5");

  public static LoginFiles of(AgentSettings settings) {
    return new LoginFiles(settings.cluster().dataDir());
  }

  /**
   * For {@code %include}. It names no section: a second {@code [pgbouncer]} would reset the
   * operator's settings.
   */
  public Path settings() {
    return directory.resolve("pgbouncer-logins.ini");
  }

  private Path users() {
    return directory.resolve("pgbouncer-users.txt");
  }

  private Path hba() {
    return directory.resolve("pgbouncer-hba.conf");
  }

  /** The content of {@link #settings}. It changes whenever PgBouncer must reload. */
  public record Written(String text) {
    Map<String, String> values() {
      return text.lines()
          .map(it -> it.split(" = ", 2))
          .filter(it -> it.length == 2)
          .collect(Collectors.toMap(it -> it[0], it -> it[1], (_, last) -> last));
    }

    /** The role that calls the lookup function, if PgBouncer is to use that. */
    Optional<String> caller() {
      return Optional.ofNullable(values().get("auth_user"))
          .filter(_ -> text.contains(LookupFunction.QUERY));
    }

    /** The keys that have another value in {@code SHOW CONFIG}. A pause lowers the pool size. */
    public List<String> notLoaded(Map<String, String> config) {
      return values().entrySet().stream()
          .filter(it -> !it.getKey().equals(POOL_SIZE))
          .filter(it -> !it.getValue().equals(config.get(it.getKey())))
          .map(Map.Entry::getKey)
          .sorted()
          .toList();
    }
  }

  public Written written() throws IOException {
    return new Written(read(settings()));
  }

  /** PgBouncer does not start without it. */
  void create(OsUser user) throws IOException {
    if (Files.notExists(settings())) {
      replace(settings(), "", user);
    }
  }

  /**
   * Writes what has changed, and returns what the address rules cannot express.
   *
   * @param hasFunction whether the leader provides the lookup function. Once it is in use, it stays
   *     so
   * @param poolSize the largest {@code default_pool_size} that the budget allows
   */
  List<PoolerHba.Gap> write(
      AgentSettings agent,
      DynamicSettings dynamic,
      boolean hasFunction,
      OperatorFile own,
      StatementIsolation isolation,
      Optional<Long> poolSize,
      OsUser user)
      throws IOException {
    var values = tls(agent, dynamic, own);
    values.putAll(isolation.required());
    KEEPALIVES.forEach((key, value) -> {
      if (own.get(key).isEmpty()) {
        values.put(key, value);
      }
    });
    poolSize
        .filter(it -> it < Quantity.integer(own.get(POOL_SIZE)).orElse(DEFAULT_POOL_SIZE))
        .ifPresent(it -> values.put(POOL_SIZE, it.toString()));
    var gaps = List.<PoolerHba.Gap>of();
    if (dynamic.security().pgbouncerHba()) {
      gaps = writeHba(new EffectiveHba(agent, dynamic), user);
      values.put("auth_type", "hba");
      values.put("auth_hba_file", hba().toString());
    }
    var contents = new CRC32();
    for (var it : values.entrySet()) {
      if (it.getKey().endsWith("_file")) {
        contents.update(read(Path.of(it.getValue())).getBytes(UTF_8));
      }
    }
    var checksum = "%08x".formatted(contents.getValue());
    var lookup = RotatedSettings.lookup(agent);
    if (lookup.isPresent()) {
      writeUsers(lookup.get(), own, user);
      var usesFunction =
          hasFunction || dynamic.security().pgbouncerHba() || written().caller().isPresent();
      values.put("auth_file", users().toString());
      values.put("auth_user", lookup.get().user());
      // Nothing else in SHOW CONFIG tells which rules and certificates PgBouncer has loaded.
      values.put(
          "auth_query",
          "%s /* %s */"
              .formatted(usesFunction ? LookupFunction.QUERY : AuthQuery.ON_CATALOG, checksum));
    }
    var text =
        new StringBuilder(
            "; %s Checksum of the rules and certificates: %s\n".formatted(HEAD, checksum));
    // Newer PgBouncers keep the password of auth_user until a reload.
    lookup
        .map(it -> Objects.hashCode(it.passwords().get(it.user())))
        .ifPresent(it -> text.append("; Checksum of the lookup login: %08x\n".formatted(it)));
    values.forEach((key, value) -> text.append(key).append(" = ").append(value).append('\n'));
    replace(settings(), text.toString(), user);
    return gaps;
  }

  /** The file with which standbys verify the primary; empty if libpq finds the CAs by itself. */
  static Optional<String> authorities(AgentSettings agent) {
    return Optional.ofNullable(
            EffectiveLogins.verifying(agent).replication().tls().get("sslrootcert"))
        .filter(it -> it.startsWith("/"));
  }

  /**
   * Verification enables TLS on each side where the operator has not. It then stays enabled,
   * because {@code hostssl} lines may have come to depend on it.
   */
  private SortedMap<String, String> tls(
      AgentSettings agent, DynamicSettings dynamic, OperatorFile own) throws IOException {
    var values = new TreeMap<String, String>();
    var verifies = dynamic.security().verifyServers();
    var before = written().values();
    Predicate<String> enables =
        key -> own.get(key).isEmpty() && (verifies || before.containsKey(key));
    if (verifies || enables.test("server_tls_sslmode")) {
      values.put("server_tls_sslmode", verifies ? "verify-full" : "prefer");
      authorities(agent).ifPresent(it -> values.put("server_tls_ca_file", it));
    }
    var certificate = own.get("client_tls_cert_file");
    var member =
        agent
            .cluster()
            .tls()
            .filter(it -> agent.cluster().inPlaceOf(it.certFile().toString()).isPresent());
    if (member.isPresent() && enables.test("client_tls_sslmode")) {
      certificate = member.get().certFile().toString();
      values.put("client_tls_sslmode", "prefer");
      values.put("client_tls_ca_file", member.get().caFile().toAbsolutePath().toString());
    }
    agent
        .cluster()
        .inPlaceOf(certificate)
        .ifPresent(it -> {
          values.put("client_tls_cert_file", it.toString());
          values.put("client_tls_key_file", it.toString());
        });
    return values;
  }

  private List<PoolerHba.Gap> writeHba(EffectiveHba source, OsUser user) throws IOException {
    try {
      var rules = source.forPgBouncer();
      replace(hba(), "# %s\n%s\n".formatted(HEAD, String.join("\n", rules.lines())), user);
      return rules.gaps();
    } catch (NoSuchFileException e) {
      replace(hba(), read(hba()), user);
      return List.of(
          new PoolerHba.Gap(
              "%s does not exist, so PgBouncer admits only the clients of its previous rules"
                  .formatted(e.getFile()),
              true));
    }
  }

  /** PgBouncer has one {@code auth_file}, so the operator's entries are copied. */
  private void writeUsers(LookupLogins lookup, OperatorFile own, OsUser user) throws IOException {
    var lines = new ArrayList<>(List.of("; " + HEAD));
    lookup
        .passwords()
        .forEach((role, password) ->
            lines.add(DatabasesFile.quoted(role) + " " + DatabasesFile.quoted(password)));
    var theirs = Path.of(own.get("auth_file"));
    if (theirs.isAbsolute()) {
      read(theirs)
          .lines()
          .map(String::strip)
          .filter(it -> it.startsWith("\""))
          .filter(it ->
              Stream.of(lookup.role(), lookup.spare())
                  .map(DatabasesFile::quoted)
                  .noneMatch(it::startsWith))
          .forEach(lines::add);
    }
    replace(users(), String.join("\n", lines) + "\n", user);
  }

  /** Empty for a missing file. */
  static String read(Path file) throws IOException {
    return Files.exists(file) ? new String(RootAccess.read(file), UTF_8) : "";
  }

  /**
   * Synced, because PgBouncer may start before the agent, and empty settings would lift the address
   * rules.
   */
  private static void replace(Path file, String text, OsUser user) throws IOException {
    if (Files.notExists(file) || !read(file).equals(text)) {
      AtomicWriter.at(file).ownedBy(user.fileOwner()).replace(text);
    }
  }
}
