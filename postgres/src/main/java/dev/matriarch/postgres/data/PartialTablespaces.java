package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Removes what an aborted base backup has left in tablespace directories. pg_basebackup neither
 * removes those files nor accepts a nonempty directory, so every later attempt would fail.
 *
 * <p>A marker file exists from the moment when pg_basebackup has found all directories empty until
 * a copy is complete. Meanwhile their content is known to come from a base backup.
 *
 * @param agentDir the agent's own directory
 */
public record PartialTablespaces(Path agentDir) {
  /** Printed after all directories were found empty, and before any data is received. */
  private static final String BEGINS = "starting background WAL receiver";

  private static final Pattern TAKEN =
      Pattern.compile("directory \"(/[^\\n]+)\" exists but is not empty");

  /** The one directory that a tablespace has for each version of PostgreSQL. */
  private static final Pattern CONTENT = Pattern.compile("PG_\\d+_\\d+");

  private Path note() {
    return agentDir.resolve("half-copy");
  }

  /** Wraps a listener, and writes the marker when pg_basebackup begins to copy. */
  PgCommand.Listener noting(PgCommand.Listener next) {
    return new PgCommand.Listener() {
      @Override
      public boolean consumeProgress(String line) {
        if (line.contains(BEGINS)) {
          begins();
        }
        return next.consumeProgress(line);
      }

      @Override
      public void outputEnded() {
        next.outputEnded();
      }
    };
  }

  private void begins() {
    try {
      Files.writeString(note(), "");
    } catch (IOException e) {
      // The copy can continue. If it is aborted, an operator has to empty the tablespaces.
    }
  }

  /** Removes the marker once the data is complete, by whichever method. */
  public void markComplete() throws IOException {
    Files.deleteIfExists(note());
  }

  /**
   * Empties the directory that pg_basebackup has rejected, if an earlier attempt filled it.
   *
   * @param failure the error output of pg_basebackup
   * @return the directory that was emptied
   */
  Optional<Path> clear(String failure) throws IOException {
    var taken = TAKEN.matcher(failure);
    if (!Files.exists(note()) || !taken.find()) {
      return Optional.empty();
    }
    var place = Path.of(taken.group(1));
    try (var entries = Files.list(place)) {
      var names = entries.map(it -> it.getFileName().toString()).toList();
      if (names.size() != 1 || !CONTENT.matcher(names.getFirst()).matches()) {
        return Optional.empty();
      }
    }
    DurableFiles.deleteContent(place);
    return Optional.of(place);
  }
}
