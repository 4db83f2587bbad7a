package dev.matriarch.postgres.file;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.password.AcceptedPasswords;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The password file of libpq (PostgreSQL documentation, "The Password File"), readable only for
 * PostgreSQL's user.
 */
public record PgPass(Path file) {

  /** One line; {@code "*"} matches everything except in the password. */
  public record Entry(String host, String port, String database, String user, String password) {
    /**
     * @throws IllegalArgumentException if a field has a line break, for which there is no notation
     */
    public Entry {
      if (List.of(host, port, database, user, password).stream()
          .anyMatch(field -> field.contains("\n") || field.contains("\r"))) {
        throw new IllegalArgumentException(
            "the password file cannot contain a line break, in the entry for user " + user);
      }
    }

    String format() {
      return List.of(host, port, database, user, password).stream()
          .map(field -> field.replace("\\", "\\\\").replace(":", "\\:"))
          .collect(Collectors.joining(":"));
    }

    /** Without the password. */
    @Override
    public String toString() {
      return "Entry[" + host + ":" + port + ":" + database + ":" + user + "]";
    }
  }

  /** Writes {@code postgresql.pgpass} for the agent's roles. The data directory must exist. */
  public static synchronized Outcome write(PostgresSettings settings) {
    var entries = new ArrayList<Entry>();
    var replication = settings.replication();
    AcceptedPasswords.exceptions(replication)
        .forEach((server, password) ->
            entries.add(
                new Entry(
                    server.host(), "" + server.port(), "*", replication.username(), password)));
    var superuser = settings.superuser();
    for (var role :
        List.of(settings.replication(), settings.rewind().orElse(superuser), superuser)) {
      role.password().ifPresent(it -> entries.add(new Entry("*", "*", "*", role.username(), it)));
    }
    return new PgPass(settings.pgpass()).write(entries, settings.dataDir());
  }

  /** Writes the file if it is missing. It is often in /tmp, where old files are removed. */
  public static Outcome restore(PostgresSettings settings) {
    return Files.exists(settings.pgpass())
        ? new Outcome.Done("the password file exists")
        : write(settings);
  }

  /**
   * Replaces the file.
   *
   * @param dataDir whose owner becomes the owner
   */
  public Outcome write(List<Entry> entries, Path dataDir) {
    var text = entries.stream().map(entry -> entry.format() + "\n").collect(Collectors.joining());
    try {
      OwnedFile.replacePrivate(file, text.getBytes(StandardCharsets.UTF_8), dataDir);
      return new Outcome.Done("wrote " + file);
    } catch (IOException e) {
      return new Outcome.Failed("could not write the password file %s: %s".formatted(file, e));
    }
  }
}
