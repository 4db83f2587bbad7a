package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;

/**
 * A marker file that says that the data directory is being rebuilt, or must be. While it exists the
 * directory counts as empty: a partial copy, or WAL that no elected leader wrote, must neither
 * count in an election nor start as primary.
 *
 * <p>The marker is on disk before the directory changes, and is removed once PostgreSQL has reached
 * a consistent state in it, or pg_rewind has finished.
 *
 * @param controlDir the agent's own directory, outside the data directory
 */
public record RebuildMark(Path controlDir) {
  private static final String NAME = "rebuild";

  /** Why the marker is set. The names are stored in the file. */
  public enum Work {
    INITDB,

    /** A custom bootstrap method is filling the directory, or its data is being recovered. */
    FOUNDING,

    /** The custom bootstrap has finished, but the first primary has not started yet. */
    RESTORED,

    CLONE,
    /** A backup is being restored over the data, and may be restored again. */
    DELTA,
    REWIND,

    /**
     * The data was primary on a timeline that this member was not elected for, and must be
     * replaced.
     */
    DISOWNED
  }

  private Path file() {
    return controlDir.resolve(NAME);
  }

  /** Writes the marker, which is durable when the call returns. */
  public void set(Work work, Path dataDir) throws IOException {
    var text = "%s of %s since %s%n".formatted(text(work), dataDir, Instant.now());
    DurableFiles.replace(file(), text);
  }

  /** Also true if an I/O error hides whether the marker exists. */
  public boolean isSet() {
    return !Files.notExists(file());
  }

  /** Whether the marker is set for this reason. */
  public boolean isOf(Work work) {
    return isSet() && describe().startsWith(text(work));
  }

  private static String text(Work work) {
    return work.name().toLowerCase(Locale.ROOT);
  }

  /** What the mark says, for the log. */
  public String describe() {
    try {
      return Files.readString(file(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      return "could not read the rebuild marker file: " + e;
    }
  }

  /** Removes the marker. */
  public void clear() throws IOException {
    DurableFiles.delete(file());
  }
}
