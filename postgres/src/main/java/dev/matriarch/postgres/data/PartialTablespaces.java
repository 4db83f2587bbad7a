package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Removes what an aborted base backup has left in tablespace directories. pg_basebackup neither
 * removes those files nor accepts a nonempty directory, so every later attempt would fail.
 *
 * <p>A {@link FillPeriod} is kept from the moment when pg_basebackup has found all directories
 * empty until a copy is complete. It shows which content comes from the base backup.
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

  private FillPeriod period() {
    return FillPeriod.ofClone(agentDir);
  }

  /** Wraps the listener of a pg_basebackup that is about to start, and records when it copies. */
  PgCommand.Listener noting(PgCommand.Listener next) {
    var started = Instant.now();
    return new PgCommand.Listener() {
      private volatile boolean isCopying;

      @Override
      public boolean consumeProgress(String line) {
        if (line.contains(BEGINS)) {
          isCopying = begin(started);
        }
        if (isCopying) {
          period().extend();
        }
        return next.consumeProgress(line);
      }

      @Override
      public void outputEnded() {
        next.outputEnded();
      }
    };
  }

  private boolean begin(Instant time) {
    try {
      period().begin(time);
      return true;
    } catch (IOException e) {
      // The copy can continue. If it is aborted, an operator has to empty the tablespaces.
      return false;
    }
  }

  /** Removes the marker once the data is complete, by whichever method. */
  public void markComplete() throws IOException {
    Files.deleteIfExists(period().file());
  }

  /**
   * Empties the directory that pg_basebackup has rejected, if an earlier attempt filled it.
   *
   * @param failure the error output of pg_basebackup
   * @return the directory that was emptied
   */
  Optional<Path> clear(String failure) throws IOException {
    var taken = TAKEN.matcher(failure);
    if (!taken.find() || !period().covers(Path.of(taken.group(1)))) {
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
