package dev.matriarch.backup.restore;

import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.DirectoryMover;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the replay of CREATE TABLESPACE has written outside a restored copy: a subdirectory of the
 * location that the command named. PostgreSQL cannot redirect it.
 *
 * @param suffix ends the names of the copy's own directories
 */
record ReplayedTablespaces(Path dataDir, Path copy, String suffix) {
  private static final Logger LOG = LoggerFactory.getLogger(ReplayedTablespaces.class);

  /** For a stopped copy. The location stays, and so does a subdirectory that other data may use. */
  void delete() throws IOException {
    for (var linked : LinkedDirectory.of(copy)) {
      if (linked.isWal() || linked.target().toString().endsWith(suffix)) {
        continue;
      }
      var renamed = linked.target().resolve("deleting" + suffix);
      deleteTree(renamed);
      for (var directory : linked.ownDirectories()) {
        if (isNewerThanCopy(directory) && !isLinkedByOtherData(linked.target())) {
          // The member's server can create a tablespace there at any time.
          DirectoryMover.rename(directory, renamed);
          deleteTree(renamed);
        } else {
          LOG.warn(
              "keeping {}: the recovery of {} has written to it, but other data may use it too",
              directory,
              copy);
        }
      }
    }
  }

  /** The member's data, or a copy or old data beside it. */
  private boolean isLinkedByOtherData(Path location) throws IOException {
    var own = DataLayout.place(dataDir);
    try (var siblings = Files.list(DurableFiles.parentOf(own))) {
      for (var other : siblings.filter(it -> it.toString().startsWith(own.toString())).toList()) {
        if (!other.equals(copy)
            && LinkedDirectory.of(other).stream().anyMatch(it -> it.target().equals(location))) {
          return true;
        }
      }
    }
    return false;
  }

  /** Asks each file, because a file system without creation times reports the last change. */
  private boolean isNewerThanCopy(Path directory) throws IOException {
    var began = created(copy);
    try (var older =
        Files.find(
            directory, Integer.MAX_VALUE, (_, it) -> it.creationTime().compareTo(began) < 0)) {
      return older.findAny().isEmpty();
    } catch (UncheckedIOException _) {
      return false; // the replay has created nothing that is unreadable, or changes now
    }
  }

  private static FileTime created(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).creationTime();
  }

  private static void deleteTree(Path directory) throws IOException {
    if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
      DurableFiles.deleteContent(directory);
      DurableFiles.delete(directory);
    }
  }
}
