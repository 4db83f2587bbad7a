package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Remembers over restarts of the agent which slots it maintains. One that was taken out of the
 * configuration is not known otherwise, and its slot would hold WAL until the disk is full.
 *
 * @param controlDir the agent's own directory, outside the data directory
 */
public record MemberSlotsFile(Path controlDir) {
  private static final Pattern SLOT = Pattern.compile("[a-z0-9_]+");

  /** Not the name of a slot. */
  private static final String LAST_LINE = "end of list";

  /** What is noted. */
  public sealed interface Reading {
    record Noted(Set<String> names) implements Reading {}

    record Unreadable(String reason) implements Reading {}
  }

  public Reading read() {
    List<String> lines;
    try {
      lines = Files.readAllLines(file(), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      return new Reading.Noted(Set.of());
    } catch (IOException e) {
      return new Reading.Unreadable("could not read %s: %s".formatted(file(), e));
    }
    if (lines.isEmpty() || !lines.getLast().equals(LAST_LINE)) {
      return new Reading.Unreadable(file() + " is damaged");
    }
    var names = lines.subList(0, lines.size() - 1);
    return names.stream().allMatch(it -> SLOT.matcher(it).matches())
        ? new Reading.Noted(Set.copyOf(names))
        : new Reading.Unreadable(file() + " is damaged");
  }

  /** In place of what was noted; durable when the call returns. */
  public void note(Set<String> names) throws IOException {
    var text = new StringBuilder();
    names.forEach(it -> text.append(it).append('\n'));
    DurableFiles.replace(file(), text.append(LAST_LINE).append('\n').toString());
  }

  private Path file() {
    return controlDir.resolve("member-slots");
  }
}
