package dev.matriarch.config.settings;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.password.LookupLogins;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The {@code postgresql} section.
 *
 * @param listenAddresses PostgreSQL's {@code listen_addresses}, such as {@code
 *     "127.0.0.1,10.0.0.1"}
 * @param connectAddress published to the other members
 * @param configDir contains {@code postgresql.conf}, {@code pg_hba.conf} and {@code pg_ident.conf};
 *     usually the data directory
 * @param customConf the base configuration that the generated {@code postgresql.conf} includes;
 *     absent to use the original file
 * @param binDir absent to search PATH and the usual package directories
 * @param pgpass the password file that the agent writes for PostgreSQL's tools
 * @param rewind the role for pg_rewind; absent to use the superuser
 * @param lookup the role as which PgBouncer looks passwords up; absent if the agent keeps none
 * @param parameters local PostgreSQL parameters, which override the dynamic ones
 * @param pgHba the lines of {@code pg_hba.conf}; if empty, the file is left alone, and a new
 *     cluster gets a safe default
 * @param useUnixSocket whether the superuser connects through the Unix socket, if the server allows
 *     it
 * @param useUnixSocketRepl the same for the agent's local replication connection
 * @param usePgRewind the local override; see {@link #rewinds}
 * @param rewindOptions additional arguments of pg_rewind
 * @param basebackup additional pg_basebackup options without the leading dashes; an empty value is
 *     a flag
 * @param pgCtlTimeout the timeout for starting and stopping
 */
@RecordBuilder
public record PostgresSettings(
    String listenAddresses,
    int port,
    Endpoint connectAddress,
    Path dataDir,
    Path configDir,
    Optional<Path> customConf,
    Optional<Path> binDir,
    Path pgpass,
    Credentials superuser,
    Credentials replication,
    Optional<Credentials> rewind,
    Optional<Credentials> lookup,
    boolean useUnixSocket,
    boolean useUnixSocketRepl,
    SortedMap<String, String> parameters,
    List<String> pgHba,
    ServerKeys serverKeys,
    Optional<Boolean> usePgRewind,
    List<String> rewindOptions,
    SortedMap<String, List<String>> basebackup,
    Duration pgCtlTimeout)
    implements PostgresSettingsBuilder.With {
  /** The option of initdb and pg_basebackup, which also holds {@code postgresql.wal_dir}. */
  public static final String WALDIR = "waldir";

  /** The options of pg_basebackup that the agent sets itself. */
  public static final Set<String> BASEBACKUP_OF_AGENT =
      Set.of(
          "pgdata",
          "format",
          "wal-method",
          "xlog-method",
          "gzip",
          "version",
          "dbname",
          "host",
          "port",
          "username",
          "password");

  /**
   * Whether a diverged member uses pg_rewind instead of a new base backup. The local setting
   * overrides the dynamic one.
   */
  public boolean rewinds(DynamicSettings dynamic) {
    return usePgRewind.orElse(dynamic.usePgRewind());
  }

  /** The directory for the WAL of new data. */
  public Optional<Path> walDir() {
    return Optional.ofNullable(basebackup.get(WALDIR)).map(it -> Path.of(it.getLast()));
  }

  /** The names of the roles that the cluster itself uses. */
  public List<String> clusterRoles() {
    return Stream.concat(
            Stream.of(Optional.of(superuser), Optional.of(replication), rewind, lookup)
                .flatMap(Optional::stream)
                .map(Credentials::username),
            lookup.map(it -> LookupLogins.spareOf(it.username())).stream())
        .distinct()
        .toList();
  }

  /** The warnings for a superuser without a password, unless the file is written for that. */
  public List<String> withoutPassword() {
    if (superuser.password().isPresent() || (useUnixSocket && rewind.isPresent())) {
      return List.of();
    }
    var name = superuser.username();
    var login =
        ("postgresql.authentication.superuser has no password: pg_hba.conf must allow '%s' to"
             + " connect without one, for example with 'local all %s peer' if the agent runs as the"
             + " operating system user of that name")
            .formatted(name, name);
    return rewind.isPresent()
        ? List.of(login)
        : List.of(
            login,
            "postgresql.authentication.rewind is missing and the superuser has no password, so"
                + " pg_rewind cannot connect to other members: a diverged member is reinitialized"
                + " instead of rewound");
  }

  /**
   * A database role of the agent. The password never appears in logs.
   *
   * @param tls libpq options such as {@code sslmode} and {@code sslcert}
   * @param fallbacks other passwords that a server may have because of a rotation
   */
  @RecordBuilder
  public record Credentials(
      String username,
      Optional<String> password,
      SortedMap<String, String> tls,
      List<String> fallbacks)
      implements PostgresSettingsCredentialsBuilder.With {
    public Credentials {
      tls = Collections.unmodifiableSortedMap(new TreeMap<>(tls));
    }

    public Credentials(String username, Optional<String> password, SortedMap<String, String> tls) {
      this(username, password, tls, List.of());
    }

    public Credentials(String username, Optional<String> password) {
      this(username, password, new TreeMap<>());
    }

    @Override
    public String toString() {
      return "Credentials[" + username + "]";
    }
  }
}
