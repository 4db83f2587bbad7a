package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Remembers the mount points of the data directory, the WAL directory and the tablespaces, where
 * the agent's files are on another volume. An empty directory looks the same on a new disk and
 * below a mount point that is not in use.
 *
 * @param controlDir the agent's own directory
 */
public record Volumes(Path dataDir, Path controlDir) {
  /** Each has a file, with two lines for a directory: its path, and its mount point. */
  enum Kind {
    DATA("data"),
    WAL("WAL"),
    TABLESPACE("tablespace");

    private final String noun;

    Kind(String noun) {
      this.noun = noun;
    }
  }

  /** Call it while PostgreSQL is running. A volume that has gone meanwhile is not forgotten. */
  public void record() throws IOException {
    var links = LinkedDirectory.all(dataDir);
    if (obstacleToStart(links).isPresent()) {
      return;
    }
    var own = mountPointOf(controlDir);
    for (var kind : Kind.values()) {
      var volumes = new LinkedHashMap<Path, Path>();
      for (var directory : directories(kind, links)) {
        volumes.put(directory, mountPointOf(directory));
      }
      volumes.values().removeIf(own::equals);
      if (volumes.isEmpty()) {
        Files.deleteIfExists(file(kind));
      } else if (!volumes.equals(recorded(kind))) {
        var text = new StringBuilder();
        volumes.forEach(
            (directory, volume) -> text.append("%s\n%s\n".formatted(directory, volume)));
        DurableFiles.replace(file(kind), text.toString());
      }
    }
  }

  /**
   * Why a linked directory may not have the files that the server last had in it. A standby would
   * run in a bare mount point, and lose what it has confirmed when the volume returns.
   */
  public Optional<String> obstacleToStart() throws IOException {
    return obstacleToStart(LinkedDirectory.all(dataDir));
  }

  private Optional<String> obstacleToStart(List<LinkedDirectory> links) throws IOException {
    for (var link : links) {
      if (link.isBroken()) {
        return Optional.of(
            "the %s %s is missing. Mount its volume."
                .formatted(link.isWal() ? "WAL directory" : "tablespace in", link.target()));
      }
    }
    return unmounted(Kind.WAL, directories(Kind.WAL, links)::contains)
        .or(() -> unmounted(Kind.TABLESPACE, directories(Kind.TABLESPACE, links)::contains));
  }

  /**
   * Why new data or its tablespaces would be written to the wrong disk. For its WAL, see {@link
   * WalLocation#obstacle}.
   */
  public Optional<String> obstacleToClone() {
    // Data below a bare mount point was moved there by an operator.
    return unmounted(Kind.DATA, it -> it.equals(dataDir) && !Files.exists(it.resolve("PG_VERSION")))
        .or(() -> unmounted(Kind.TABLESPACE, _ -> true));
  }

  /** Names a volume that is not mounted, and that had one of the directories that matter. */
  Optional<String> unmounted(Kind kind, Predicate<Path> matters) {
    try {
      for (var entry : recorded(kind).entrySet()) {
        if (matters.test(entry.getKey()) && !isMounted(entry.getValue())) {
          return Optional.of(
              "the %s volume %s is not mounted. Mount it, or remove %s to continue without it."
                  .formatted(kind.noun, entry.getValue(), file(kind)));
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "could not check the %s volume named in %s: %s.".formatted(kind.noun, file(kind), e));
    }
  }

  private List<Path> directories(Kind kind, List<LinkedDirectory> links) {
    return kind == Kind.DATA
        ? List.of(dataDir)
        : links.stream()
            .filter(it -> it.isOutside() && it.isWal() == (kind == Kind.WAL))
            .map(LinkedDirectory::target)
            .toList();
  }

  private Map<Path, Path> recorded(Kind kind) throws IOException {
    var lines = Files.notExists(file(kind)) ? List.<String>of() : Files.readAllLines(file(kind));
    var volumes = new LinkedHashMap<Path, Path>();
    for (var n = 1; n < lines.size(); n += 2) {
      volumes.put(Path.of(lines.get(n - 1)), Path.of(lines.get(n)));
    }
    return volumes;
  }

  private Path file(Kind kind) {
    return controlDir.resolve(kind.noun.toLowerCase(Locale.ROOT) + "-volume");
  }

  private static boolean isMounted(Path volume) throws IOException {
    return Files.exists(volume) && mountPointOf(volume).equals(volume.toRealPath());
  }

  private static Path mountPointOf(Path directory) throws IOException {
    return Mounts.volumeOf(directory.toRealPath());
  }
}
