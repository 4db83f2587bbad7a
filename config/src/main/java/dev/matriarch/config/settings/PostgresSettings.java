package dev.matriarch.config.settings;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The local PostgreSQL, as the {@code postgresql} section of the file describes it.
 *
 * @param listenAddresses the value of PostgreSQL's {@code listen_addresses}, {@code
 *     "127.0.0.1,10.0.0.1"}
 * @param connectAddress published to the other members
 * @param configDir of {@code postgresql.conf}, {@code pg_hba.conf} and {@code pg_ident.conf};
 *     mostly the data directory
 * @param customConf the operator's own {@code postgresql.conf}, which the generated one includes;
 *     absent: the one that was there first
 * @param binDir absent: the programs are looked up in PATH and in the usual places of packages
 * @param pgpass the password file that the agent writes for PostgreSQL's programs
 * @param rewind absent: the superuser rewinds
 * @param parameters local values of PostgreSQL parameters; override the dynamic ones
 * @param pgHba lines of {@code pg_hba.conf}; empty: the file is left alone, or for a new cluster a
 *     safe default is written
 * @param useUnixSocket whether the superuser comes in by the socket, if the server lets it
 * @param useUnixSocketRepl the same for the agent's replication connection to its own server
 * @param usePgRewind of this member; see {@link #rewinds}
 * @param basebackup further options of pg_basebackup, without the leading dashes; an empty value is
 *     a flag
 * @param pgCtlTimeout how long starting and stopping may take
 */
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
    boolean useUnixSocket,
    boolean useUnixSocketRepl,
    SortedMap<String, String> parameters,
    List<String> pgHba,
    List<String> pgIdent,
    Optional<Boolean> usePgRewind,
    SortedMap<String, String> basebackup,
    Duration pgCtlTimeout) {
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

  /** Whether diverged data are rewound, and not copied anew: the member's own file wins. */
  public boolean rewinds(DynamicSettings dynamic) {
    return usePgRewind.orElse(dynamic.usePgRewind());
  }

  /** What somebody has to know whose superuser has no password, in sentences. */
  public List<String> withoutPassword() {
    if (superuser.password().isPresent()) {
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
   * @param tls how it connects, in the words of libpq: {@code sslmode}, {@code sslcert}
   */
  public record Credentials(
      String username, Optional<String> password, SortedMap<String, String> tls) {
    public Credentials {
      tls = Collections.unmodifiableSortedMap(new TreeMap<>(tls));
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
