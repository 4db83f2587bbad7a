package dev.matriarch.postgres.file;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * An offset in a log that successive programs append to. It marks where one program's output
 * begins.
 */
public record LogOffset(Path log, long position) {
  private static final int TAIL_BYTES = 4096;

  public static LogOffset endOf(Path log) {
    try {
      return new LogOffset(log, Files.size(log));
    } catch (IOException noneYet) {
      return new LogOffset(log, 0);
    }
  }

  /**
   * The last lines after the offset, for a message; empty if there are none. This also works in a
   * thread that was interrupted to cancel the program.
   */
  public Optional<String> read() {
    if (Files.notExists(log)) {
      return Optional.empty();
    }
    try (var file = new RandomAccessFile(log.toFile(), "r")) {
      var end = file.length();
      // The log may have been truncated.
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
