package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.Dsn;
import dev.matriarch.app.generate.RunningServer;
import dev.matriarch.app.generate.ServerQueries;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.host.PostgresShell;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.process.PgBinaries;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The superuser's login to a server on this host, as the user that the agent will run as. */
record ServerLogin(
    String psql,
    String host,
    String port,
    String user,
    Optional<String> password,
    String database,
    ServerTraits server)
    implements ServerQueries {
  private static final String SCRIPT =
      """
      IFS= read -r PGPASSWORD
      export PGPASSWORD PGHOST="$2" PGPORT="$3" PGUSER="$4" PGDATABASE="$5" PGOPTIONS="$6"
      PGPASSFILE=/nonexistent PGCLIENTENCODING=UTF8 PGCONNECT_TIMEOUT=10 exec "$1" -XAtwc "$7"
      """;

  /**
   * Logs in. The password is kept only if the server asks for it, because its owner may change it.
   */
  static ServerLogin of(Dsn dsn, Optional<Path> binDir) {
    var psql =
        switch (PgBinaries.find(binDir, Optional.empty())) {
          case PgBinaries.Search.Found(var it) -> it.program("psql");
          case PgBinaries.Search.Missing _ ->
              throw new CliFailure(
                  "could not find PostgreSQL's binaries. Run this on the server's host, with their"
                      + " directory in PATH.");
        };
    var address =
        dsn.word("host")
            .map(it -> Map.entry(it, dsn.word("port").orElse("5432")))
            .orElseGet(() -> onlySocket(RunningServer.SOCKETS, dsn.word("port")));
    var refusal = "";
    for (var password :
        Stream.of(Optional.<String>empty(), dsn.word("password")).distinct().toList()) {
      var login =
          new ServerLogin(
              psql,
              address.getKey(),
              address.getValue(),
              dsn.word("user").orElse("postgres"),
              password,
              "postgres",
              new ServerTraits(ServerTraits.OLDEST));
      try {
        if (login.setting("is_superuser").equals("on")) {
          var major = Integer.parseInt(login.setting("server_version_num")) / 10_000;
          return new ServerLogin(
              psql,
              login.host,
              login.port,
              login.user,
              password,
              login.database,
              new ServerTraits(major));
        }
        refusal = "role \"%s\" is not a superuser.".formatted(login.user);
      } catch (CliFailure e) {
        refusal = String.valueOf(e.getMessage());
      }
    }
    throw new CliFailure(
        refusal
            + "\n"
            + "The server must be running. Run this as root. For init, set PGPASSWORD if the"
            + " superuser needs a password, or specify --dsn 'host=… port=… user=…'.");
  }

  /** A directory and a port. PgBouncer's sockets have no lock file. */
  static Map.Entry<String, String> onlySocket(List<Path> directories, Optional<String> port) {
    var byPort = new TreeMap<String, String>();
    for (var directory : directories) {
      DirectoryEntries.names(directory)
          .filter(it -> it.matches("\\.s\\.PGSQL\\.\\d+\\.lock"))
          .map(it -> it.replaceAll("\\D", ""))
          .filter(it -> port.orElse(it).equals(it))
          .forEach(it -> byPort.putIfAbsent(it, directory.toString()));
    }
    if (byPort.size() != 1) {
      throw new CliFailure(
          byPort.isEmpty()
              ? "could not find a running PostgreSQL server on this host. Start it, or specify it"
                  + " with --dsn 'host=… port=…'."
              : "several PostgreSQL servers are running, on the ports %s. Choose one with --dsn port=PORT."
                  .formatted(String.join(", ", byPort.keySet())));
    }
    return Map.entry(byPort.firstEntry().getValue(), byPort.firstKey());
  }

  ServerLogin in(String other) {
    return new ServerLogin(psql, host, port, user, password, other, server);
  }

  @Override
  public String value(String query) {
    var options = SessionSettings.options(SessionSettings.forQueries(server));
    return PostgresShell.run(
            "query PostgreSQL",
            SCRIPT,
            password.orElse("") + "\n",
            List.of(psql, host, port, user, database, options, query))
        .replaceFirst("\n\\z", "");
  }
}
