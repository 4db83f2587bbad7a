package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;

/**
 * Records the {@linkplain MoveAside#suffix suffixes} of the directories that the agent has
 * replaced, or has created for an upgrade. A directory with another suffix is the operator's,
 * whatever it contains.
 */
public record OwnDirectories(Path dataDir, Path controlDir) {
  /** The reason in the name of replaced data. */
  public static final String REPLACED = "replaced";

  private static final Object LOCK = new Object();

  /**
   * Creates the record unless it exists. Earlier agents kept none, so it begins with the
   * directories that are already named as replaced.
   */
  public void initialize() throws IOException {
    synchronized (LOCK) {
      if (Files.exists(file())) {
        return;
      }
      var text = new StringBuilder();
      for (var directory : new MoveAside(dataDir).earlier()) {
        var suffix = suffixOf(directory);
        if (suffix.endsWith("." + REPLACED)) {
          text.append(suffix).append('\n');
        }
      }
      DurableFiles.replace(file(), text.toString());
    }
  }

  /** Must be called before a directory gets the suffix. */
  public void add(String suffix) throws IOException {
    synchronized (LOCK) {
      initialize();
      var text = Files.readString(file());
      if (text.lines().noneMatch(suffix::equals)) {
        DurableFiles.replace(file(), text + suffix + "\n");
      }
    }
  }

  /**
   * Returns the recorded siblings of the data directory, or of a directory that it links to, oldest
   * first.
   */
  public List<Path> beside(Path place) throws IOException {
    initialize();
    var suffixes = Files.readAllLines(file());
    return new MoveAside(place)
        .earlier().stream()
            .filter(it ->
                suffixes.contains(suffixOf(it)) && Files.isDirectory(it, LinkOption.NOFOLLOW_LINKS))
            .toList();
  }

  /** Leaves out an ending such as {@link MoveAside#DELETING}. */
  private static String suffixOf(Path directory) {
    return directory
        .toString()
        .replaceFirst("(?s).*(" + MoveAside.SUFFIX + ")", "$1")
        .replaceFirst("-.*", "");
  }

  private Path file() {
    return controlDir.resolve("own-directories");
  }
}
