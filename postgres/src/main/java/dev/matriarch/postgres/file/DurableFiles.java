package dev.matriarch.postgres.file;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileDisk;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;

/** Changes to files that have reached the disk when the call returns. */
public final class DurableFiles {
  private DurableFiles() {}

  /** Replaces a file atomically; mode 0600. */
  public static void replace(Path file, String text) throws IOException {
    AtomicWriter.at(file).replace(text);
  }

  /** Removes a file if it is there. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      syncDirectory(parentOf(file));
    }
  }

  public static void syncDirectory(Path directory) throws IOException {
    new FileDisk().fsyncDirectory(directory);
  }

  public static Path parentOf(Path file) {
    var parent = file.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IllegalArgumentException("the path has no parent directory: " + file);
    }
    return parent;
  }

  /** True if there is nothing at this place, or a directory without entries. */
  public static boolean isEmptyOrAbsent(Path directory) throws IOException {
    if (Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
      return true;
    }
    try (var entries = Files.newDirectoryStream(directory)) {
      return !entries.iterator().hasNext();
    }
  }

  /**
   * Removes what is below a directory and leaves the directory; symbolic links are not followed.
   */
  public static void deleteContent(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return;
    }
    var root = directory.toRealPath();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.deleteIfExists(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path visited, IOException e)
              throws IOException {
            if (!visited.equals(root)) {
              deleteEmpty(visited);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    syncDirectory(root);
  }

  private static void deleteEmpty(Path directory) throws IOException {
    try {
      Files.deleteIfExists(directory);
    } catch (DirectoryNotEmptyException e) {
      throw new IOException("another process is still writing to " + directory, e);
    }
  }
}
