package dev.matriarch.postgres.file;

import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Records which slots the agent maintains, across its restarts. Otherwise the slot of a member that
 * was removed from the configuration would retain WAL until the disk is full.
 *
 * @param controlDir the agent's own directory, outside the data directory
 */
public record MemberSlotsFile(Path controlDir) {
  private static final Pattern SLOT = Pattern.compile("[a-z0-9_]+");

  /** Marks the file as complete; it is not a valid slot name. */
  private static final String LAST_LINE = "end of list";

  /** The result of reading the file. */
  public sealed interface Reading {
    record Noted(Set<String> names) implements Reading {}

    record Unreadable(String reason) implements Reading {}
  }

  public Reading read() {
    return read(file());
  }

  private static Reading read(Path file) {
    List<String> lines;
    try {
      lines = RootAccess.readString(file).lines().toList();
    } catch (NoSuchFileException e) {
      return new Reading.Noted(Set.of());
    } catch (IOException e) {
      return new Reading.Unreadable("could not read %s: %s".formatted(file, e));
    }
    if (lines.isEmpty() || !lines.getLast().equals(LAST_LINE)) {
      return new Reading.Unreadable(file + " is damaged");
    }
    var names = lines.subList(0, lines.size() - 1);
    return names.stream().allMatch(it -> SLOT.matcher(it).matches())
        ? new Reading.Noted(Set.copyOf(names))
        : new Reading.Unreadable(file + " is damaged");
  }

  /** Empty if the file is unreadable. */
  public Set<String> names() {
    return names(file());
  }

  /** Replaces the list, which is durable when the call returns. */
  public void note(Set<String> names) throws IOException {
    write(file(), names);
  }

  /** Saves the list for data that is about to be replaced. A revert brings its slots back. */
  public void saveForReplacedData() throws IOException {
    write(ofReplacedData(), names(file()));
  }

  /** The agent's slots in the replaced data that it no longer maintains. */
  public List<String> obsoleteInReplacedData() {
    var current = names(file());
    return names(ofReplacedData()).stream().filter(it -> !current.contains(it)).sorted().toList();
  }

  private static Set<String> names(Path file) {
    return read(file) instanceof Reading.Noted(var names) ? names : Set.of();
  }

  private static void write(Path file, Set<String> names) throws IOException {
    var text = new StringBuilder();
    names.forEach(it -> text.append(it).append('\n'));
    DurableFiles.replace(file, text.append(LAST_LINE).append('\n').toString());
  }

  private Path ofReplacedData() {
    return controlDir.resolve("replaced-slots");
  }

  private Path file() {
    return controlDir.resolve("member-slots");
  }
}
