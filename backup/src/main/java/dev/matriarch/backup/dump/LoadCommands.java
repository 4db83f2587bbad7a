package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.model.ShellWords;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The shell commands with which root loads a dump. None of them changes an object that exists.
 *
 * @param name of the new database or schemas
 * @param database receives the objects; it is created if this is {@code name}
 * @param tables empty for a whole database
 * @param createsRole a role called {@code name} owns objects in place of a dropped one
 */
public record LoadCommands(
    String name,
    String database,
    Optional<TableMove.Moved> tables,
    boolean createsRole,
    boolean keepsTablespaces) {
  /** A transaction with more tables could fill the lock table, which live sessions need too. */
  private static final int ATOMIC_TABLES_MAX = 100;

  record Extension(String name, String schema) {}

  public List<String> lines(Tools tools, ConnectionUri primary, Path file) {
    var maintenance = "--dbname=" + primary.of(PgConnection.MAINTENANCE_DATABASE);
    var destination = "--dbname=" + primary.of(database);
    var commands = new ArrayList<List<String>>();
    if (createsRole) {
      commands.add(List.of("psql", "-X", maintenance, "-c", "CREATE ROLE " + name));
    }
    if (tables.isEmpty()) {
      commands.add(restore(file, "--create", "--exit-on-error", maintenance));
    } else {
      if (database.equals(name)) {
        // The dump has nothing in this schema, so only the database is created.
        commands.add(
            restore(file, "--create", "--schema=pg_catalog", "--exit-on-error", maintenance));
      }
      for (var extension : tables.get().extensions()) {
        commands.add(List.of("psql", "-X", destination, "-c", creation(extension)));
      }
      var isAtomic = tables.get().count() <= ATOMIC_TABLES_MAX;
      commands.add(
          restore(file, isAtomic ? "--single-transaction" : "--exit-on-error", destination));
    }
    return commands.stream().map(it -> line(tools, it)).toList();
  }

  private List<String> restore(Path file, String... options) {
    var words = new ArrayList<>(List.of("pg_restore"));
    if (!keepsTablespaces) {
      words.add("--no-tablespaces");
    }
    words.addAll(List.of(options));
    words.add(file.toString());
    return words;
  }

  private static String creation(Extension extension) {
    var schema = identifier(extension.schema());
    var statement =
        "CREATE EXTENSION IF NOT EXISTS %s SCHEMA %s CASCADE"
            .formatted(identifier(extension.name()), schema);
    return extension.schema().equals("pg_catalog")
        ? statement
        : "CREATE SCHEMA IF NOT EXISTS %s; %s".formatted(schema, statement);
  }

  /** One line of ASCII, as the {@link ConnectionUri}. */
  private static String identifier(String name) {
    if (name.matches("[\\w-]+")) {
      return '"' + name + '"';
    }
    return name.codePoints()
        .mapToObj("\\+%06X"::formatted)
        .collect(Collectors.joining("", "U&\"", "\""));
  }

  private static String line(Tools tools, List<String> command) {
    var words = new ArrayList<>(command);
    words.set(0, tools.binaries().program(command.getFirst()));
    return ShellWords.asUser(tools.user().name(), words);
  }
}
