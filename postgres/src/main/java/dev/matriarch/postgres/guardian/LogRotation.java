package dev.matriarch.postgres.guardian;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The last limit for the file with PostgreSQL's output, which shares its disk with the voter state.
 * The guardian's writer rotates it at a smaller size, unless that was started by version 0.6.0 or
 * could not fork. Such a writer never reopens the file, so it is copied and truncated, which can
 * lose lines.
 */
public record LogRotation(Path controlDir) {

  private static final long BYTES_MAX = 32 << 20;

  public void rotate() throws IOException {
    rotateAbove(BYTES_MAX);
  }

  void rotateAbove(long bytes) throws IOException {
    var file = controlDir.resolve(GuardianHome.SERVER_LOG);
    if (file.toFile().length() <= bytes) {
      return;
    }
    try (var log = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      try (var copy = Files.newOutputStream(controlDir.resolve(GuardianHome.SERVER_LOG + ".1"))) {
        Channels.newInputStream(log.position(Math.max(0, log.size() - 2 * bytes))).transferTo(copy);
      } finally {
        // Also if the disk is too full for the copy.
        log.truncate(0);
      }
    }
  }
}
