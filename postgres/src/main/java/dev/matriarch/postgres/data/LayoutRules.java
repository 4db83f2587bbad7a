package dev.matriarch.postgres.data;

import dev.matriarch.postgres.data.DataLayout.Entry;
import dev.matriarch.postgres.data.DataLayout.Link;
import dev.matriarch.postgres.data.DataLayout.Site;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Why a layout does not allow an operation, in sentences for the operator. An upgrade demands more
 * than a restore, and that more than a clone, which the agent has to begin without an operator. A
 * rewind refuses no layout.
 */
public final class LayoutRules {
  private LayoutRules() {}

  /** Why the data cannot be moved aside, as for a clone. */
  public static List<String> obstaclesToMove(DataLayout layout) {
    return obstaclesToMove(layout, Set.of());
  }

  /**
   * For example, with the WAL in /srv/pg/wal and a tablespace in /srv/pg, the second rename would
   * take the WAL along, and the kept data would link to a path that does not exist.
   *
   * @param shared see {@link MoveAside}
   */
  static List<String> obstaclesToMove(DataLayout layout, Set<Path> shared) {
    var sites = sites(layout);
    var obstacles = new ArrayList<String>();
    for (var site : sites.stream().filter(it -> !shared.contains(it.path())).toList()) {
      obstacleToRename(site).ifPresent(obstacles::add);
      var others = new ArrayList<>(sites);
      others.remove(site);
      others.stream()
          .filter(it -> it.path().startsWith(site.path()))
          .forEach(it ->
              obstacles.add(
                  "%s would be renamed, but contains %s. Give the data, the WAL and each tablespace a separate directory."
                      .formatted(site.path(), it.path())));
    }
    return obstacles;
  }

  /** Nothing but the data may move, because {@code --finish} deletes it. */
  public static List<String> obstaclesToRestore(DataLayout layout) {
    var obstacles = new ArrayList<>(obstaclesToMove(layout));
    for (var site : sites(layout)) {
      site.mounts().stream()
          .filter(it -> !it.equals(site.path()))
          .forEach(it ->
              obstacles.add(
                  "%s is a mount point, and would move with the old data. Mount it outside %s, and link to a subdirectory of it."
                      .formatted(it, site.path())));
    }
    for (var link : layout.outside()) {
      var foreign = link.foreign().stream().map(it -> String.valueOf(it.getFileName())).toList();
      if (!foreign.isEmpty()) {
        obstacles.add(
            "%s would be renamed, but has files that do not belong to this cluster: %s. Move them elsewhere."
                .formatted(link.target().path(), String.join(", ", foreign)));
      }
    }
    return obstacles;
  }

  public static List<String> obstaclesToUpgrade(DataLayout layout) {
    var obstacles = new ArrayList<>(obstaclesToRestore(layout));
    layout.links().stream()
        .map(Link::directory)
        .filter(it -> !it.isWal() && !it.isOutside())
        .forEach(it ->
            obstacles.add(
                it.place() == LinkedDirectory.Place.MISSING
                    ? "the tablespace in %s is missing. Mount its volume.".formatted(it.target())
                    : "the tablespace %s is inside the data directory. Move it out."
                        .formatted(it.link())));
    return obstacles;
  }

  /** Why {@code source} cannot take the place of {@code current}. */
  static Optional<String> obstacleToSwap(DataLayout current, DataLayout source) {
    return obstacleToRename(source.data())
        .or(() -> obstaclesToMove(current, shared(current, source)).stream().findFirst())
        .or(() ->
            source.links().stream()
                .flatMap(it -> obstacleOfLink(it, current, source).stream())
                .findFirst());
  }

  private static Optional<String> obstacleOfLink(Link link, DataLayout current, DataLayout source) {
    var pointer = "%s points to %s".formatted(link.directory().link(), link.target().path());
    if (link.isBroken() && !wasRenamedBack(link, current)) {
      return Optional.of(pointer + ", which does not have its files");
    }
    // pg_upgrade leaves both versions in one tablespace directory, each in its own subdirectory.
    if (current.linksTo(link.target().path())
        && (link.directory().isWal() || current.major().equals(source.major()))) {
      return Optional.of(
          "%s, which %s uses too. Give the new data its own copy."
              .formatted(pointer, current.data().path()));
    }
    return Optional.empty();
  }

  /** The linked directories that both use. */
  static Set<Path> shared(DataLayout current, DataLayout source) {
    return source.outside().stream()
        .map(it -> it.target().path())
        .filter(current::linksTo)
        .collect(Collectors.toSet());
  }

  /** Whether an interrupted swap has renamed the target, but has not changed the link. */
  static boolean wasRenamedBack(Link link, DataLayout current) {
    return link.directory().place() == LinkedDirectory.Place.MISSING
        && link.target().isVacant()
        && link.origin().filter(it -> !it.isVacant() && !current.linksTo(it.path())).isPresent();
  }

  /** The member's own entries that can wait beside the data directory during a rewind. */
  static List<Path> keptInRewind(DataLayout layout) {
    if (!layout.data().hasWritableParent()) {
      return List.of();
    }
    return layout.entries().stream()
        .filter(it -> it.type().survivesRewind() && it.isOnParentDisk())
        .map(Entry::path)
        .toList();
  }

  private static List<Site> sites(DataLayout layout) {
    return Stream.concat(Stream.of(layout.data()), layout.outside().stream().map(Link::target))
        .toList();
  }

  private static Optional<String> obstacleToRename(Site site) {
    if (site.isMountPoint()) {
      return Optional.of(
          "%s is a mount point, and cannot be renamed. Move its files into a subdirectory."
              .formatted(site.path()));
    }
    return site.hasWritableParent()
        ? Optional.empty()
        : Optional.of(
            "the agent cannot create a directory in %s, so it cannot rename %s. Give PostgreSQL's user write access there, or move the files into a subdirectory."
                .formatted(site.path().getParent(), site.path()));
  }
}
