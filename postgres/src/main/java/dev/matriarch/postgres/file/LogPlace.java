package dev.matriarch.postgres.file;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A place in a log that several programs write to, one after the other: what follows is of the one
 * that was started then.
 */
public record LogPlace(Path log, long position) {
  private static final int TAIL_BYTES = 4096;

  public static LogPlace endOf(Path log) {
    try {
      return new LogPlace(log, Files.size(log));
    } catch (IOException noneYet) {
      return new LogPlace(log, 0);
    }
  }

  /**
   * The end of what follows, for a message; empty if there is nothing. An interrupt, by which the
   * program may have been ended, does not keep it from being read.
   */
  public Optional<String> read() {
    if (Files.notExists(log)) {
      return Optional.empty();
    }
    try (var file = new RandomAccessFile(log.toFile(), "r")) {
      var end = file.length();
      // Somebody may have emptied it.
      var begin = position > end ? 0 : position;
      var from = Math.max(begin, end - TAIL_BYTES);
      var bytes = new byte[(int) (end - from)];
      file.seek(from);
      file.readFully(bytes);
      var text = new String(bytes, StandardCharsets.UTF_8);
      return Optional.of((from > begin ? text.substring(text.indexOf('\n') + 1) : text).strip())
          .filter(it -> !it.isEmpty());
    } catch (IOException e) {
      return Optional.of("could not read %s: %s".formatted(log, e));
    }
  }
}
