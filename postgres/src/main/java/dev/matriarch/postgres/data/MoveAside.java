package dev.matriarch.postgres.data;

import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.procedure.FinishStep;
import dev.matriarch.protocol.restore.RestorePlan;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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

  /**
   * With the suffix, an empty file in a data directory whose linked directories are being renamed.
   * It proves that those with this suffix are not left from older data.
   */
  private static final String MOVING = "matriarch.moving";

  public MoveAside(Path dataDir) {
    this(dataDir, Set.of());
  }

  /** What is appended to the names of the directories. */
  public static String suffix(String reason, LocalDateTime now) {
    return ".%s.%s".formatted(now.format(STAMP), reason);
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
        case RENAME -> {
          Files.move(directory, renamed, StandardCopyOption.ATOMIC_MOVE);
          DurableFiles.syncDirectory(DurableFiles.parentOf(renamed));
        }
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
    var real = Files.exists(dataDir) ? dataDir.toRealPath() : dataDir;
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
    var moved = new ArrayDeque<Path>();
    Path real;
    Map<Path, Path> links;
    try {
      // A link stays, and leads to the new directory: that is on the disk the operator chose.
      real = dataDir.toRealPath();
      links = linksIn(real);
      links.values().removeAll(shared);
      if (!links.isEmpty()) {
        Files.write(real.resolve(MOVING + suffix), new byte[0]);
        DurableFiles.syncDirectory(real);
      }
      for (var target : links.values()) {
        rename(target, suffix, moved);
        recreate(target, beside(target, suffix));
        DurableFiles.syncDirectory(DurableFiles.parentOf(target));
      }
      // The old data must not link to the directory that the new data will create.
      links.putAll(danglingIn(real));
      rename(real, suffix, moved);
      if (Files.isSymbolicLink(dataDir)) {
        recreate(real, beside(real, suffix));
      }
    } catch (IOException e) {
      return undo(moved, suffix, e);
    }
    return finish(real, links, suffix);
  }

  /**
   * After a crash in {@link #run}, undoes a move that had not reached the data directory, and
   * corrects the links of kept data. Those still lead to the empty directories that the next data
   * will fill, so call it before that.
   */
  public void repairInterrupted() throws IOException {
    undoInterrupted();
    if (!Files.isDirectory(DurableFiles.parentOf(dataDir))) {
      return;
    }
    for (var kept : earlier()) {
      if (Files.isSymbolicLink(kept)) {
        continue;
      }
      var suffix = requireSuffix(kept);
      for (var link : linksIn(kept).entrySet()) {
        if (Files.isDirectory(beside(link.getValue(), suffix))
            && DurableFiles.isEmptyOrAbsent(link.getValue())) {
          relink(kept, kept, Map.ofEntries(link), suffix);
        }
      }
    }
  }

  private Outcome finish(Path real, Map<Path, Path> links, String suffix) {
    var place = beside(real, suffix);
    try {
      relink(real, place, links, suffix);
      Files.deleteIfExists(place.resolve(MOVING + suffix));
      DurableFiles.syncDirectory(DurableFiles.parentOf(real));
    } catch (IOException e) {
      return new Outcome.Failed(
          "moved %s to %s, but its symbolic links to %s may still point to the old names; the targets now end in %s: %s"
              .formatted(dataDir, place, links.values(), suffix, e));
    }
    return new Outcome.Done("moved %s to %s".formatted(dataDir, place));
  }

  private Outcome undo(Deque<Path> moved, String suffix, IOException cause) {
    var stuck = new ArrayList<Path>();
    while (!moved.isEmpty()) {
      var original = moved.pop();
      try {
        renameBack(original, suffix);
      } catch (IOException e) {
        stuck.add(beside(original, suffix));
      }
    }
    if (stuck.isEmpty()) {
      var _ = dataDir.resolve(MOVING + suffix).toFile().delete();
    }
    var rest = stuck.isEmpty() ? "" : "; these keep their new names: " + stuck;
    return new Outcome.Failed(
        "could not move %s aside: %s%s. Run `matriarch doctor`, or move its contents away manually."
            .formatted(dataDir, cause, rest));
  }

  /** Gives the data the linked directories back that a crash in {@link #run} has left renamed. */
  public void undoInterrupted() throws IOException {
    if (!Files.isDirectory(dataDir)) {
      return;
    }
    var real = dataDir.toRealPath();
    try (var notes = Files.newDirectoryStream(real, MOVING + ".*")) {
      for (var note : notes) {
        var suffix = requireSuffix(note);
        var targets = linksIn(real);
        targets.putAll(danglingIn(real));
        for (var target : targets.values()) {
          if (Files.isDirectory(beside(target, suffix)) && DurableFiles.isEmptyOrAbsent(target)) {
            renameBack(target, suffix);
          }
        }
        // A volume may not be mounted yet.
        if (BrokenLink.in(real).isEmpty()) {
          DurableFiles.delete(note);
        }
      }
    }
  }

  private static void renameBack(Path directory, String suffix) throws IOException {
    Files.deleteIfExists(directory);
    Files.move(beside(directory, suffix), directory, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.syncDirectory(DurableFiles.parentOf(directory));
  }

  /** As {@link #linksIn}, for targets that do not exist. */
  private static Map<Path, Path> danglingIn(Path real) throws IOException {
    var links = new LinkedHashMap<Path, Path>();
    for (var broken : BrokenLink.in(real)) {
      var target = broken.link().resolveSibling(broken.target()).normalize();
      if (Files.notExists(target) && !target.startsWith(real)) {
        links.put(broken.link(), target);
      }
    }
    return links;
  }

  /** Links to directories outside, by their place in the data directory. */
  public static Map<Path, Path> linksIn(Path real) throws IOException {
    var links = new LinkedHashMap<Path, Path>();
    for (var place : linkPlaces(real)) {
      if (Files.isSymbolicLink(place) && Files.isDirectory(place)) {
        var target = place.toRealPath();
        if (!target.startsWith(real)) {
          links.put(place, target);
        }
      }
    }
    return links;
  }

  /** Where a data directory may link to other directories. */
  static List<Path> linkPlaces(Path real) throws IOException {
    var places = new ArrayList<>(List.of(real.resolve("pg_wal")));
    var tablespaces = real.resolve("pg_tblspc");
    if (Files.isDirectory(tablespaces)) {
      try (var entries = Files.list(tablespaces)) {
        entries.sorted().forEach(places::add);
      }
    }
    return places;
  }

  private static void relink(Path real, Path place, Map<Path, Path> links, String suffix)
      throws IOException {
    for (var entry : links.entrySet()) {
      var link = place.resolve(real.relativize(entry.getKey()));
      Files.delete(link);
      Files.createSymbolicLink(link, beside(entry.getValue(), suffix));
      DurableFiles.syncDirectory(DurableFiles.parentOf(link));
    }
  }

  private static void rename(Path directory, String suffix, Deque<Path> moved) throws IOException {
    var to = beside(directory, suffix);
    if (Files.exists(to)) {
      throw new FileAlreadyExistsException(to.toString());
    }
    // Atomic: otherwise another file system would make a copy of it.
    Files.move(directory, to, StandardCopyOption.ATOMIC_MOVE);
    moved.push(directory);
  }

  private static void recreate(Path directory, Path like) throws IOException {
    Files.createDirectory(
        directory, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(like)));
    FileOwner.like(like).own(directory);
  }

  private static Path beside(Path directory, String suffix) {
    return directory.resolveSibling(directory.getFileName() + suffix);
  }
}
