package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a copy that was broken off leaves in tablespaces. pg_basebackup does not take that away, and
 * copies into no place that is not empty: without this no copy would succeed any more.
 *
 * <p>There is a note on disk from the moment on in which pg_basebackup has found all places empty,
 * until a copy is whole. What is in them meanwhile comes from copies.
 *
 * @param agentDir the agent's own directory
 */
public record HalfCopy(Path agentDir) {
  /** Said once all places were found empty, and before anything is received. */
  private static final String BEGINS = "starting background WAL receiver";

  private static final Pattern TAKEN =
      Pattern.compile("directory \"(/[^\\n]+)\" exists but is not empty");

  /** The one directory that a tablespace has for each version of PostgreSQL. */
  private static final Pattern CONTENT = Pattern.compile("PG_\\d+_\\d+");

  private Path note() {
    return agentDir.resolve("half-copy");
  }

  /** Hears what pg_basebackup says, and passes it on. */
  PgCommand.Listener noting(PgCommand.Listener next) {
    return new PgCommand.Listener() {
      @Override
      public boolean isNews(String line) {
        if (line.contains(BEGINS)) {
          begins();
        }
        return next.isNews(line);
      }

      @Override
      public void heardAll() {
        next.heardAll();
      }
    };
  }

  private void begins() {
    try {
      Files.writeString(note(), "");
    } catch (IOException e) {
      // Then an operator has to empty them if this copy is broken off; the copy itself can go on.
    }
  }

  /** The data are whole, however they were made. */
  public void over() throws IOException {
    Files.deleteIfExists(note());
  }

  /**
   * Empties the place that kept pg_basebackup from beginning, if a copy has filled it.
   *
   * @param failure what pg_basebackup said
   * @return that place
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
