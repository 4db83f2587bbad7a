package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.procedure.FinishStep;
import dev.matriarch.protocol.restore.RestorePlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Renames an unusable data directory, so that a new one can be created in its place. Nothing is
 * deleted. Linked WAL and tablespace directories are renamed too, and replaced by empty ones.
 *
 * <p>PostgreSQL must not be running in it.
 *
 * @param shared tablespace directories that keep their names, because other data uses them too
 */
public record MoveAside(Path dataDir, Set<Path> shared) {
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss", Locale.ROOT);

  /** A regular expression for what is appended to the name of a directory. */
  static final String SUFFIX = "\\.\\d{8}T\\d{6}\\.[a-z0-9_-]+";

  /** Follows the name of a directory that {@link #discard} has begun to delete. */
  public static final String DELETING = "-deleting";

  private static final Pattern WITH_SUFFIX = Pattern.compile("(/.+)" + SUFFIX);

  public MoveAside(Path dataDir) {
    this(dataDir, Set.of());
  }

  /** What is appended to the names of the directories. */
  public static String suffix(String reason, LocalDateTime now) {
    return ".%s.%s".formatted(now.format(STAMP), reason);
  }

  /** The sibling with a {@link #suffix}. */
  public static Path beside(Path directory, String suffix) {
    return directory.resolveSibling(directory.getFileName() + suffix);
  }

  /** An absolute path without its {@link #suffix}; empty if it has none. */
  static Optional<Path> origin(Path directory) {
    var parts = WITH_SUFFIX.matcher(directory.toString());
    return parts.matches() ? Optional.of(Path.of(parts.group(1))) : Optional.empty();
  }

  /** The time in a {@link #suffix}. */
  public static LocalDateTime timeOf(String suffix) {
    return LocalDateTime.parse(suffix.substring(1, suffix.lastIndexOf('.')), STAMP);
  }

  /**
   * The linked directories that have the same {@link #suffix} as the data directory. {@link #run}
   * records them by rewriting the links; any other may be in use.
   */
  public static List<LinkedDirectory> movedWith(Path directory) throws IOException {
    var suffix = requireSuffix(directory).replace(DELETING, "");
    return LinkedDirectory.of(directory).stream()
        .filter(it -> it.target().toString().endsWith(suffix))
        .toList();
  }

  /** Deletes a data directory, and its own files in the directories {@link #movedWith} it. */
  public static void delete(Path directory) throws IOException {
    perform(FinishStep.remaining(true), directory, directory);
  }

  /** As {@link #delete}, for data that was once the cluster's: performs the {@link FinishStep}s. */
  public static void discard(Path directory) throws IOException {
    var isRenamed = requireSuffix(directory).endsWith(DELETING);
    var renamed = isRenamed ? directory : beside(directory, DELETING);
    perform(FinishStep.remaining(isRenamed), directory, renamed);
  }

  private static void perform(List<FinishStep> steps, Path directory, Path renamed)
      throws IOException {
    for (var step : steps) {
      switch (step) {
        case RENAME -> DirectoryMover.rename(directory, renamed);
        case DELETE_LINKED -> deleteLinked(renamed);
        case DELETE_DIRECTORY -> deleteDirectory(renamed);
      }
    }
  }

  private static void deleteLinked(Path directory) throws IOException {
    for (var linked : movedWith(directory)) {
      linked.deleteOwn();
    }
  }

  private static void deleteDirectory(Path directory) throws IOException {
    DurableFiles.deleteContent(directory);
    DurableFiles.delete(directory);
  }

  private static String requireSuffix(Path directory) throws IOException {
    var suffix = Pattern.compile(SUFFIX + "$").matcher(directory.toString());
    if (!suffix.find() || Files.isSymbolicLink(directory)) {
      throw new IOException(directory + " is not a directory that was moved aside");
    }
    return suffix.group();
  }

  /**
   * The directories that were moved aside from here, oldest first; never the copy of a restore test
   * or a dump.
   */
  public List<Path> earlier() throws IOException {
    Path real;
    try {
      real = DataLayout.place(dataDir);
    } catch (NoSuchFileException _) {
      return List.of(); // its parent is missing
    }
    var name = Pattern.compile(Pattern.quote(real.toString()) + SUFFIX);
    try (var siblings = Files.list(DurableFiles.parentOf(real))) {
      return siblings
          .filter(it -> name.matcher(it.toString()).matches())
          .filter(it -> !it.toString().endsWith("." + RestorePlan.TEST))
          .filter(it -> !it.toString().endsWith("." + RestorePlan.DUMP))
          .sorted()
          .toList();
    }
  }

  /** Renames to {@code <data dir>.<stamp>.<reason>}; the result says where the data are now. */
  public Outcome run(String reason, LocalDateTime now) {
    if (!reason.matches("[a-z0-9_-]+")) {
      throw new IllegalArgumentException("not valid in a file name: '%s'".formatted(reason));
    }
    var running = RunningPostmaster.in(dataDir);
    if (running.isPresent()) {
      return new Outcome.Failed("could not move the data directory aside: " + running.get());
    }
    var suffix = suffix(reason, now);
    try {
      var layout = DataLayout.of(dataDir);
      var plan = MovePlan.toMoveAside(layout, suffix, shared);
      if (plan instanceof MovePlan.Refused(var why)) {
        return new Outcome.Failed("could not move %s aside: %s".formatted(dataDir, why));
      }
      DirectoryMover.perform(plan);
      return new Outcome.Done(
          "moved %s to %s".formatted(dataDir, beside(layout.data().path(), suffix)));
    } catch (IOException e) {
      return new Outcome.Failed(
          "could not move %s aside: %s%s. Run `matriarch doctor`, or move its contents away manually."
              .formatted(dataDir, e, repairAfterError(suffix)));
    }
  }

  private String repairAfterError(String suffix) {
    try {
      repairInterrupted();
      return "";
    } catch (IOException e) {
      return "; the names of its linked directories may now end in %s (%s)".formatted(suffix, e);
    }
  }

  /**
   * After a crash in {@link #run}, undoes a move that had not reached the data directory, and
   * corrects the links of kept data. Those still lead to the empty directories that the next data
   * will fill, so call it before that.
   */
  public void repairInterrupted() throws IOException {
    undoInterrupted();
    for (var kept : earlier().reversed()) {
      if (Files.isDirectory(kept, LinkOption.NOFOLLOW_LINKS)) {
        DirectoryMover.perform(
            MovePlan.toComplete(DataLayout.of(kept), requireSuffix(kept), DataLayout.of(dataDir)));
      }
    }
  }

  /** Gives the data the linked directories back that a crash in {@link #run} has left renamed. */
  public void undoInterrupted() throws IOException {
    if (!Files.isDirectory(dataDir)) {
      return;
    }
    try (var notes = Files.newDirectoryStream(dataDir, MovePlan.NOTE + ".*")) {
      for (var note : notes) {
        DirectoryMover.perform(MovePlan.toUndo(DataLayout.of(dataDir), requireSuffix(note)));
      }
    }
  }
}
