package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What one scan has found in and around a data directory. {@link LayoutRules} and {@link MovePlan}
 * decide by it alone. The scan walks no tree. It accepts a part that is missing or closed to the
 * agent, because such data must still be moved aside.
 *
 * @param isLinked whether the configured path is a symbolic link to {@code data}
 * @param links {@code pg_wal} first
 * @param entries those at the top
 */
public record DataLayout(
    Site data, boolean isLinked, Optional<Integer> major, List<Link> links, List<Entry> entries) {
  /**
   * A path from or to which a directory may be renamed.
   *
   * @param isVacant it is absent, or an empty directory
   * @param mounts the mount points at or below it
   * @param suffixes what the names of its siblings append to its own
   */
  public record Site(
      Path path,
      boolean isVacant,
      boolean hasWritableParent,
      List<Path> mounts,
      Set<String> suffixes) {
    boolean isMountPoint() {
      return mounts.contains(path);
    }
  }

  /**
   * The WAL directory or a tablespace.
   *
   * @param foreign see {@link LinkedDirectory#foreign}
   * @param origin the path that the link names without its {@linkplain MoveAside#suffix suffix}
   */
  public record Link(
      LinkedDirectory directory,
      Site target,
      boolean isBroken,
      List<Path> foreign,
      Optional<Site> origin) {}

  /**
   * A file or directory.
   *
   * @param isOnParentDisk it is on the file system that has the parent of the data directory
   */
  public record Entry(Path path, FileClass type, boolean isOnParentDisk) {}

  public static DataLayout of(Path dataDir) throws IOException {
    return of(dataDir, Files::isWritable);
  }

  /**
   * For a command that runs as another user.
   *
   * @param mayWrite whether the agent may write to a directory
   */
  public static DataLayout of(Path dataDir, Predicate<Path> mayWrite) throws IOException {
    var place = place(dataDir);
    var scan = new Scan(Mounts.read(), mayWrite);
    var links = new ArrayList<Link>();
    for (var directory : LinkedDirectory.all(place)) {
      links.add(scan.link(directory));
    }
    var disk = Mounts.device(DurableFiles.parentOf(place));
    var entries =
        Scan.list(place).stream()
            .map(it ->
                new Entry(
                    it, FileClass.of(it), Scan.or(false, () -> disk.equals(Mounts.device(it)))))
            .toList();
    return new DataLayout(
        scan.site(place), Files.isSymbolicLink(dataDir), PgVersion.majorOf(place), links, entries);
  }

  /** Where the data is. A symbolic link stays, also while its target is missing. */
  public static Path place(Path dataDir) throws IOException {
    if (Files.exists(dataDir)) {
      return dataDir.toRealPath();
    }
    var target =
        Files.isSymbolicLink(dataDir)
            ? dataDir.resolveSibling(Files.readSymbolicLink(dataDir))
            : dataDir;
    return DurableFiles.parentOf(target).toRealPath().resolve(target.getFileName());
  }

  /** The links that lead to a directory outside. */
  List<Link> outside() {
    return links.stream().filter(it -> it.directory().isOutside()).toList();
  }

  boolean linksTo(Path directory) {
    return outside().stream().anyMatch(it -> it.target().path().equals(directory));
  }

  private record Scan(Mounts mounts, Predicate<Path> mayWrite) {
    private interface Reading<T> {
      T get() throws IOException;
    }

    Link link(LinkedDirectory directory) throws IOException {
      var link = directory.link();
      var named = Files.isSymbolicLink(link) ? Files.readSymbolicLink(link) : directory.target();
      // Root lists no directory that PostgreSQL's user could not.
      var isListed = directory.isOutside() && mayWrite.test(directory.target());
      // No directory can be renamed over a link.
      var origin = MoveAside.origin(named).filter(it -> !Files.isSymbolicLink(it));
      return new Link(
          directory,
          site(directory.target()),
          or(true, directory::isBroken),
          isListed ? or(List.of(), directory::foreign) : List.of(),
          origin.isPresent() ? Optional.of(site(origin.get())) : Optional.empty());
    }

    Site site(Path path) throws IOException {
      var parent = Optional.ofNullable(path.getParent()).orElse(path);
      return new Site(
          path,
          Files.notExists(path) || (mayList(path) && DurableFiles.isEmptyOrAbsent(path)),
          mayWrite.test(parent),
          mounts.within(path),
          list(parent).stream()
              .map(Path::toString)
              .filter(it -> it.startsWith(path + "."))
              .map(it -> it.substring(path.toString().length()))
              .collect(Collectors.toSet()));
    }

    /** An error must not pass for an empty directory. */
    static List<Path> list(Path directory) throws IOException {
      if (!mayList(directory)) {
        return List.of();
      }
      try (var entries = Files.list(directory)) {
        return entries.sorted().toList();
      }
    }

    private static boolean mayList(Path directory) {
      return Files.isDirectory(directory) && Files.isReadable(directory);
    }

    static <T> T or(T ifUnreadable, Reading<T> reading) {
      try {
        return reading.get();
      } catch (IOException | UncheckedIOException | DirectoryIteratorException _) {
        return ifUnreadable;
      }
    }
  }
}
