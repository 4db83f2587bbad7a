package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Dumps tables or a database under a new name. It changes the copy for that, so only a {@link
 * DumpRefusal} leaves the copy usable. All calls block.
 *
 * @param login the superuser
 * @param copy the data directory of a writable server that no client uses
 * @param timeout of each statement, and of pg_dump
 */
public record CopyDump(
    PgConnection login, Tools tools, Path copy, DumpFiles files, Duration timeout) {
  /** Keeps the file private. */
  private static final List<String> PRIVATE = List.of("sh", "-c", "umask 077; exec \"$@\"", "sh");

  /** Overrides the settings of the database that could make a login fail. */
  private static final String OPTIONS =
      " -c session_preload_libraries= -c local_preload_libraries=";

  /** They were not committed at the target, and may hold locks on the tables. */
  private static final String PREPARED =
      "SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database ="
          + " current_database()";

  private static final String EVENT_TRIGGERS =
      """
      SELECT format('ALTER EVENT TRIGGER %I DISABLE', evtname), format('ALTER EVENT TRIGGER %I ENABLE %s',
        evtname, CASE evtenabled WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END)
      FROM pg_event_trigger WHERE evtenabled <> 'D'
      """;

  /**
   * What the file contains.
   *
   * @param tables their new names, by their former ones
   * @param notes sentences about what differs from the target
   */
  public record Dumped(LoadCommands load, Map<String, String> tables, List<String> notes) {}

  /**
   * Writes the files.
   *
   * @param tables none for the whole database
   * @param live empty if it is not known
   * @throws IOException if pg_dump fails
   */
  public Dumped run(String database, List<String> tables, Optional<LiveCatalog> live)
      throws IOException, SQLException, DumpRefusal {
    try (var connection = open(PgConnection.MAINTENANCE_DATABASE)) {
      new NameLookup(connection).requireDatabase(database);
      if (!database.equals(PgConnection.MAINTENANCE_DATABASE)) {
        new Statements(connection)
            .executeEach("SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS true', ?)", database);
      }
    }
    var notes = new ArrayList<String>();
    LoadCommands load;
    try (var connection = open(database)) {
      new Statements(connection).executeEach(PREPARED);
      var found = new NameLookup(connection).tables(tables);
      if (!found.isEmpty()) {
        dumpSchema(database).ifPresent(notes::add);
      }
      // Closing the connection undoes all changes after a refusal.
      connection.setAutoCommit(false);
      load = prepare(connection, database, found, live, notes);
      connection.commit();
    }
    if (!load.database().equals(database)) {
      rename(database);
    }
    var options = new ArrayList<>(List.of("--format=custom", "--compress=1"));
    if (!tables.isEmpty()) {
      options.addAll(
          List.of("--schema=" + files.name() + "*", "--no-privileges", "--no-publications"));
    }
    if (!load.keepsTablespaces()) {
      options.add("--no-tablespaces"); // pg_restore's option does not apply to CREATE DATABASE
    }
    dump(load.database(), options, files.data());
    return new Dumped(load, load.tables().map(TableMove.Moved::tables).orElse(Map.of()), notes);
  }

  private LoadCommands prepare(
      Connection connection,
      String database,
      List<NameLookup.Table> tables,
      Optional<LiveCatalog> live,
      List<String> notes)
      throws SQLException, DumpRefusal {
    var triggers = Sql.rows(connection, EVENT_TRIGGERS, Sql::columns);
    for (var trigger : triggers) {
      Sql.execute(connection, trigger.getFirst());
    }
    var moved = Optional.<TableMove.Moved>empty();
    var obstacle =
        live.map(LiveCatalog::obstacle).orElse(Optional.of("the live one could not be read"));
    if (tables.isEmpty()) {
      dropScheduler(connection).ifPresent(notes::add);
      notes.add(
          "Loading a whole database can run its functions as the superuser. If you do not trust"
              + " their owners, dump tables with --table.");
    } else {
      var definitions = live.map(LiveCatalog::definitions).orElse(Set.of());
      moved = Optional.of(new TableMove(connection, files.name()).run(tables, definitions));
      obstacle
          .map("The tables go into a new database, because %s."::formatted)
          .ifPresent(notes::add);
      notes.addAll(moved.get().notes());
    }
    var createsDatabase = tables.isEmpty() || obstacle.isPresent();
    var createsRole = false;
    var keepsTablespaces = true;
    if (live.isPresent()) {
      var roles = new FormerRoles(connection, files.name());
      roles.removeAllBut(live.get().roles());
      createsRole = roles.needsHeir(tables.isEmpty(), createsDatabase);
      var tablespaces = new Statements(connection).texts(LiveCatalog.TABLESPACES);
      keepsTablespaces = live.get().tablespaces().containsAll(tablespaces);
    }
    if (createsRole) {
      notes.add("The new role %s replaces owners that have been dropped.".formatted(files.name()));
    }
    for (var trigger : triggers) {
      Sql.execute(connection, trigger.getLast());
    }
    return new LoadCommands(
        files.name(),
        createsDatabase ? files.name() : database,
        moved,
        createsRole,
        keepsTablespaces);
  }

  private static Optional<String> dropScheduler(Connection connection) throws SQLException {
    if (Sql.value(connection, "SELECT 1 FROM pg_extension WHERE extname = 'pg_cron'").isEmpty()) {
      return Optional.empty();
    }
    Sql.execute(connection, "DROP EXTENSION pg_cron CASCADE");
    return Optional.of("pg_cron is left out, because it can exist in only one database.");
  }

  /** pg_restore applies the database's settings before it loads the data. */
  private void rename(String database) throws SQLException {
    var other = PgConnection.MAINTENANCE_DATABASE;
    try (var connection = open(database.equals(other) ? "template1" : other)) {
      new Statements(connection)
          .executeEach(
              "SELECT format('ALTER DATABASE %I RENAME TO %I', ?, ?)", database, files.name());
      for (var change : List.of("IS_TEMPLATE false", "RESET default_transaction_read_only")) {
        Sql.execute(connection, "ALTER DATABASE %s %s".formatted(files.name(), change));
      }
    }
  }

  /** The rows matter more, so a failure is only a note. */
  private Optional<String> dumpSchema(String database) throws IOException {
    try {
      dump(database, List.of("--schema-only"), files.schema());
      return Optional.empty();
    } catch (IOException e) {
      Files.deleteIfExists(files.partial());
      return Optional.of("The original definitions could not be saved: " + e.getMessage());
    }
  }

  private void dump(String database, List<String> options, Path file) throws IOException {
    var server = PidFile.read(copy).orElseThrow(() -> new IOException("the copy has stopped"));
    var session = SessionSettings.forSuperusersProgram(tools.binaries().version().traits());
    var uri =
        ConnectionUri.toSocket(
            copy.resolve(server.socketDir().orElseThrow()),
            server.port().orElseThrow(),
            login.credentials().username(),
            Map.of("options", SessionSettings.options(session) + OPTIONS));
    var argv = new ArrayList<>(PRIVATE);
    argv.addAll(Priority.EXPENDABLE);
    argv.addAll(
        List.of(
            tools.binaries().program("pg_dump"),
            "--no-password",
            "--no-subscriptions",
            "--file=" + files.partial(),
            "--dbname=" + uri.of(database)));
    argv.addAll(options);
    var command = new PgCommand(tools.user().switchTo(), argv, tools.user().environment());
    if (command.runToSuccess(timeout) instanceof Outcome.Failed(var reason)) {
      throw new IOException(reason.replaceFirst("^sh", "pg_dump"));
    }
    files.complete(file);
  }

  private Connection open(String database) throws SQLException {
    return login.in(database).openBySocket(copy, timeout);
  }
}
