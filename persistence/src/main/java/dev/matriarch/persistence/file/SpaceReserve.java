package dev.matriarch.persistence.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Keeps disk space for the next replacement of {@code file}, so that a full disk does not prevent a
 * vote.
 */
public record SpaceReserve(Path file) {
  private static final int GROWTH_BYTES = 16 * 1024;

  /** Takes as much of the missing space as the disk has. */
  public void fill() {
    try {
      var missing =
          Files.size(file) + GROWTH_BYTES - (Files.exists(path()) ? Files.size(path()) : 0);
      if (missing > 0) {
        var filler = new byte[(int) missing];
        ThreadLocalRandom.current().nextBytes(filler); // zeros take no space if they are compressed
        Files.write(path(), filler, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      }
    } catch (IOException e) {
      // The next replacement waits for space if this is not enough.
    }
  }

  /** Returns whether there was a reserve to free. */
  public boolean release() {
    try {
      return Files.deleteIfExists(path());
    } catch (IOException e) {
      return false;
    }
  }

  private Path path() {
    return file.resolveSibling(file.getFileName() + ".reserve");
  }
}
