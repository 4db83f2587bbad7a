package dev.matriarch.postgres.os;

import java.io.BufferedReader;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads logs and program output in bounded memory. The rest of a very long line is dropped, and
 * bytes that are not UTF-8 are replaced.
 */
public final class ShortLines extends FilterReader {
  private static final int LINE_CHARS_MAX = 64 * 1024;

  private long column;

  private ShortLines(InputStream input) {
    super(new InputStreamReader(input, StandardCharsets.UTF_8));
  }

  public static BufferedReader of(InputStream input) {
    return new BufferedReader(new ShortLines(input));
  }

  public static BufferedReader of(Path file) throws IOException {
    return of(Files.newInputStream(file));
  }

  /** May return 0, after which {@link BufferedReader} reads again. */
  @Override
  public int read(char[] buffer, int offset, int length) throws IOException {
    var count = super.read(buffer, offset, length);
    var kept = 0;
    for (var i = 0; i < count; i++) {
      var next = buffer[offset + i];
      column = next == '\n' || next == '\r' ? 0 : column + 1;
      if (column <= LINE_CHARS_MAX) {
        buffer[offset + kept++] = next;
      }
    }
    return count < 0 ? count : kept;
  }
}
