package dev.matriarch.postgres.file;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a promotion use the timeline ID from the cluster record. PostgreSQL takes the first ID
 * without a history file, so the IDs to be skipped get empty {@code <number>.history} files.
 *
 * <p>After a promotion these files stay, because standbys fetch them. Without a promotion they
 * would keep PostgreSQL from becoming consistent, so {@link #clear} removes them before a standby
 * starts. A list in the control directory ensures that only the agent's own files are removed.
 *
 * @param controlDir the agent's own directory
 */
public record TimelineNumbers(Path dataDir, Path controlDir) {
  /** pg_upgrade leaves timeline 1, so one promotion may skip all of a cluster's timelines. */
  private static final int NUMBERS_MAX = 100_000;

  /**
   * Prepares the next promotion to end on {@code wanted}.
   *
   * @param newest the newest timeline that the local PostgreSQL is on
   */
  public Outcome reserve(int newest, int wanted) {
    if (newest < 1 || wanted <= newest || wanted - newest > NUMBERS_MAX) {
      return new Outcome.Failed(
          "cannot switch from timeline %d to %d: the new timeline must be higher, by at most %d"
              .formatted(newest, wanted, NUMBERS_MAX));
    }
    try {
      if (!Files.notExists(history(wanted))) {
        return new Outcome.Failed(
            "%s exists: timeline %d has already been used".formatted(history(wanted), wanted));
      }
      clearOwn();
      var numbers = new ArrayList<Integer>();
      for (var number = newest + 1; number < wanted; number++) {
        if (Files.notExists(history(number))) {
          numbers.add(number);
        }
      }
      if (!numbers.isEmpty()) {
        create(numbers, wanted);
      }
      return new Outcome.Done("reserved the timeline IDs %s".formatted(numbers));
    } catch (IOException e) {
      return new Outcome.Failed("could not prepare timeline %d: %s".formatted(wanted, e));
    }
  }

  /**
   * Removes the files of {@link #reserve}, unless the promotion happened. PostgreSQL may be
   * running.
   */
  public Outcome clear() {
    try {
      return new Outcome.Done("removed the reserved timeline IDs: " + clearOwn());
    } catch (IOException e) {
      return new Outcome.Failed("could not remove the reserved timeline IDs: " + e);
    }
  }

  /** Keeps the files permanently, after the promotion. */
  public void keep() throws IOException {
    DurableFiles.delete(list());
  }

  private void create(List<Integer> numbers, int wanted) throws IOException {
    var text = new StringBuilder().append(wanted).append('\n');
    numbers.forEach(number -> text.append(number).append('\n'));
    DurableFiles.replace(list(), text.toString());
    var owner = FileOwner.like(wal());
    for (var number : numbers) {
      // A standby keeps looking for newer timelines, and exits if it lacks permission to read one.
      AtomicWriter.at(history(number)).ownedBy(owner).createEmpty();
    }
    DurableFiles.syncDirectory(wal());
  }

  private List<Integer> clearOwn() throws IOException {
    var removed = new ArrayList<Integer>();
    List<Integer> listed;
    try {
      listed =
          Files.readAllLines(list(), StandardCharsets.US_ASCII).stream()
              .map(Integer::valueOf)
              .toList();
    } catch (NoSuchFileException e) {
      return removed;
    } catch (NumberFormatException e) {
      throw new IOException("%s is damaged".formatted(list()), e);
    }
    for (var number : listed) {
      Files.deleteIfExists(AtomicWriter.unfinished(history(number)));
    }
    var promoted = !Files.notExists(history(listed.getFirst()));
    if (!promoted) {
      for (var number : listed.subList(1, listed.size())) {
        var file = history(number);
        // A file with content is a real history file that has arrived since.
        if (Files.exists(file) && Files.size(file) == 0) {
          Files.delete(file);
          removed.add(number);
        }
      }
      if (Files.isDirectory(wal())) {
        DurableFiles.syncDirectory(wal());
      }
    }
    keep();
    return removed;
  }

  private Path wal() {
    return dataDir.resolve("pg_wal");
  }

  private Path history(int timeline) {
    return wal().resolve(WalName.history(timeline));
  }

  private Path list() {
    return controlDir.resolve("reserved-timelines");
  }
}
