package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.data.MoveAside.beside;

import dev.matriarch.postgres.data.DataLayout.Link;
import dev.matriarch.postgres.data.LinkedDirectory.Place;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The steps that move a data directory and its linked directories, or why they cannot be moved.
 * Nothing is deleted.
 *
 * <p>A plan is never stored: a full disk could not take it, and after a reboot a volume may be
 * missing. Each step leaves its record in a name, from which the next scan continues. For example,
 * the agent dies after it has renamed the WAL directory. The data directory has the {@link #NOTE},
 * and may be started again, so {@link #toUndo} gives it its WAL back. Once the data directory has
 * been renamed too, {@link #toComplete} corrects its links instead.
 */
sealed interface MovePlan {
  /**
   * With the suffix, an empty file in a data directory that is being moved aside. It proves that
   * the directories with this suffix are not left from older data.
   */
  String NOTE = "matriarch.moving";

  record Steps(List<Step> steps) implements MovePlan {}

  record Refused(String reason) implements MovePlan {}

  /** A change that a crash leaves either made or not made. */
  sealed interface Step {}

  record WriteNote(Path file) implements Step {}

  record RemoveNote(Path file) implements Step {}

  /** It replaces an empty directory. */
  record Rename(Path from, Path to) implements Step {}

  /** Creates an empty directory, unless it exists, with the owner and mode of another. */
  record Create(Path directory, Path like) implements Step {}

  /** The link is relative to the data directory. */
  record Relink(Path dataDir, Path link, Path target) implements Step {}

  /**
   * Appends the suffix to the data directory and its linked directories, and leaves empty ones for
   * the next data.
   *
   * @param shared see {@link MoveAside}
   */
  static MovePlan toMoveAside(DataLayout layout, String suffix, Set<Path> shared) {
    var obstacles = LayoutRules.obstaclesToMove(layout, shared);
    if (!obstacles.isEmpty()) {
      return new Refused(String.join(" ", obstacles));
    }
    var moved = layout.outside().stream().filter(it -> !shared.contains(path(it))).toList();
    var taken =
        Stream.concat(Stream.of(layout.data()), moved.stream().map(Link::target))
            .filter(it -> it.suffixes().contains(suffix))
            .findFirst();
    if (taken.isPresent()) {
      return new Refused("%s already exists.".formatted(beside(taken.get().path(), suffix)));
    }
    // The old data must not link to a missing directory either, which the new data will create.
    var missing =
        layout.links().stream()
            .filter(it -> it.directory().place() == Place.MISSING && it.target().isVacant());
    var relinked = Stream.concat(moved.stream(), missing).toList();
    var data = layout.data().path();
    var kept = beside(data, suffix);
    var steps = new ArrayList<Step>();
    if (!relinked.isEmpty()) {
      steps.add(new WriteNote(data.resolve(NOTE + suffix)));
    }
    for (var link : moved) {
      steps.add(new Rename(path(link), beside(path(link), suffix)));
      steps.add(new Create(path(link), beside(path(link), suffix)));
    }
    steps.add(new Rename(data, kept));
    if (layout.isLinked()) {
      // The link stays, and leads to the new directory: that is on the disk the operator chose.
      steps.add(new Create(data, kept));
    }
    relinked.forEach(it -> steps.add(relink(kept, it, beside(path(it), suffix))));
    steps.add(new RemoveNote(kept.resolve(NOTE + suffix)));
    return new Steps(steps);
  }

  /** For a data directory that has the note with this suffix. */
  static MovePlan toUndo(DataLayout layout, String suffix) {
    var renamed = vacated(layout).filter(it -> it.target().suffixes().contains(suffix)).toList();
    var steps = new ArrayList<Step>();
    renamed.forEach(it -> steps.add(new Rename(beside(path(it), suffix), path(it))));
    // A volume may not be mounted yet.
    if (layout.links().stream().filter(Link::isBroken).allMatch(renamed::contains)) {
      steps.add(new RemoveNote(layout.data().path().resolve(NOTE + suffix)));
    }
    return new Steps(steps);
  }

  /** For a directory with this suffix beside {@code current}. Before 0.6.0, there was no note. */
  static MovePlan toComplete(DataLayout kept, String suffix, DataLayout current) {
    var directory = kept.data().path();
    var note = directory.resolve(NOTE + suffix);
    var hasNote = kept.entries().stream().anyMatch(it -> it.path().equals(note));
    var steps = new ArrayList<Step>();
    if (current.isLinked() && current.data().isVacant()) {
      steps.add(new Create(current.data().path(), directory));
    }
    vacated(kept)
        .filter(it -> !path(it).toString().endsWith(suffix))
        .filter(it -> hasNote || it.target().suffixes().contains(suffix))
        .forEach(it -> steps.add(relink(directory, it, beside(path(it), suffix))));
    if (hasNote) {
      steps.add(new RemoveNote(note));
    }
    return new Steps(steps);
  }

  /**
   * Renames {@code source} into the place of data that was moved aside. Clones use the leader's
   * tablespace paths, so its linked directories lose their suffixes where they can.
   */
  static MovePlan toSwapIn(DataLayout source, DataLayout current) {
    var directory = source.data().path();
    var steps = new ArrayList<Step>();
    for (var link : source.links()) {
      link.origin()
          .ifPresent(origin -> {
            if (origin.isVacant()) {
              steps.add(new Rename(path(link), origin.path()));
            }
            if (origin.isVacant() || LayoutRules.wasRenamedBack(link, current)) {
              steps.add(relink(directory, link, origin.path()));
            }
          });
    }
    steps.add(new Rename(directory, current.data().path()));
    return new Steps(steps);
  }

  /** The links that lead to nothing, or to an empty directory outside. */
  private static Stream<Link> vacated(DataLayout layout) {
    return layout.links().stream()
        .filter(it -> it.directory().place() != Place.INSIDE && it.target().isVacant());
  }

  private static Step relink(Path dataDir, Link link, Path target) {
    var directory = link.directory();
    return new Relink(dataDir, directory.dataDir().relativize(directory.link()), target);
  }

  private static Path path(Link link) {
    return link.target().path();
  }
}
