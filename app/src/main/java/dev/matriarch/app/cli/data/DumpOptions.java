package dev.matriarch.app.cli.data;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options of {@code restore --dump}. */
final class DumpOptions {
  @Option(
      names = "--dump",
      description =
          "With --to: dump tables or a database into a file on the member, delete the restored"
              + " copy, and print the command that loads the file under another name. Alone: show"
              + " the last dump.")
  private boolean dumps;

  @Option(
      names = "--database",
      paramLabel = "NAME",
      description = "With --dump: the database to dump, or the one that has the tables.")
  private Optional<String> database = Optional.empty();

  @Option(
      names = "--table",
      paramLabel = "[SCHEMA.]NAME",
      description = "With --dump: dump only this table and its partitions. Can be repeated.")
  private List<String> tables = new ArrayList<>();

  boolean isGiven() {
    return dumps;
  }

  String database() {
    return database.orElseThrow();
  }

  List<String> tables() {
    return tables;
  }

  Optional<String> mistake(boolean hasTarget) {
    if (database.isEmpty() && tables.isEmpty() && !(dumps && hasTarget)) {
      return Optional.empty();
    }
    if (!dumps || !hasTarget) {
      return Optional.of("--database and --table require --to and --dump");
    }
    if (database.isEmpty()) {
      return Optional.of("--dump requires --database");
    }
    if (database().isEmpty() || tables.contains("")) {
      return Optional.of("the name after --database or --table is empty");
    }
    return Optional.empty();
  }
}
