package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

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
    /**
     * As {@link #DELTA}, but the directory was empty. {@link #isOf} takes it for that too, by the
     * beginning of its name, and so do earlier agents.
     */
    DELTA_FROM_EMPTY,
    REWIND,

    /**
     * The data was primary on a timeline that this member was not elected for, and must be
     * replaced.
     */
    DISOWNED,

    /** The standby was ahead of the primary. Only an operator may have its data replaced. */
    AHEAD
  }

  private Path file() {
    return controlDir.resolve(NAME);
  }

  /** Writes the marker, which is durable when the call returns. */
  public void set(Work work, Path dataDir) throws IOException {
    DurableFiles.replace(file(), heading(work, dataDir));
  }

  /** Sets {@link Work#AHEAD}, with one line of text for operators. */
  public void setAhead(Path dataDir, String finding) throws IOException {
    DurableFiles.replace(file(), heading(Work.AHEAD, dataDir) + finding + "\n");
  }

  /** What {@link #setAhead} has stored; empty if the marker is not set for that reason. */
  public Optional<String> ahead() {
    return isSet()
        ? Optional.of(describe())
            .filter(it -> it.startsWith(text(Work.AHEAD)))
            .map(it -> it.substring(it.lastIndexOf('\n') + 1))
        : Optional.empty();
  }

  /** Whether the data is complete, but has WAL that the leader does not have. */
  public boolean isOfDivergedData() {
    return isOf(Work.DISOWNED) || isOf(Work.AHEAD);
  }

  private static String heading(Work work, Path dataDir) {
    return "%s of %s since %s%n".formatted(text(work), dataDir, Instant.now());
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
