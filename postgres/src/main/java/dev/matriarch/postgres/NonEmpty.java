package dev.matriarch.postgres;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Whether a directory holds anything. */
public final class NonEmpty {
  private NonEmpty() {}

  public static boolean is(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return false;
    }
    try (var entries = Files.list(directory)) {
      return entries.anyMatch(it -> !it.getFileName().toString().equals("lost+found"));
    }
  }
}
