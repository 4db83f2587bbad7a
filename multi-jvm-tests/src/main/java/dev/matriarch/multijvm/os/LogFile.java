package dev.matriarch.multijvm.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The output of a program, which may not exist yet. */
public record LogFile(Path path) {
  /** Does not throw, because the lines often go into the message of another failure. */
  public List<String> lines() {
    try {
      return Files.exists(path) ? Files.readAllLines(path) : List.of();
    } catch (IOException e) {
      return List.of("(could not read %s: %s)".formatted(path, e));
    }
  }

  /** The file's name and its last lines. */
  public String tail(int count) {
    var lines = lines();
    var tail = lines.subList(Math.max(0, lines.size() - count), lines.size());
    return "%s%n%s".formatted(path.getFileName(), String.join(System.lineSeparator(), tail));
  }
}
