package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * The time during which a clone or restore was filling directories that it had found empty. A path
 * or a link does not show whose files a WAL or tablespace directory has after an interruption:
 * another disk may be mounted there, or another server may be using it. The time of each file's
 * last status change does, because no copy or rename preserves it.
 *
 * @param file has the beginning and the end, one on each line
 */
public record FillPeriod(Path file) {
  /** The end is stored in advance, because a crash cannot record it. */
  private static final Duration AHEAD = Duration.ofMinutes(1);

  private static final Duration RENEW_EVERY = Duration.ofSeconds(15);

  /** File systems use a coarser clock. */
  private static final Duration CLOCK_MARGIN = Duration.ofSeconds(1);

  private record Span(Instant from, Instant until) {}

  /** That of the last pg_basebackup that began to copy, until the data is complete. */
  public static FillPeriod ofClone(Path agentDir) {
    return new FillPeriod(agentDir.resolve("half-copy"));
  }

  /** That of the last restore into empty directories. */
  public static FillPeriod ofRestore(Path controlDir) {
    return new FillPeriod(controlDir.resolve("restore-period"));
  }

  /** Replaces the period of an earlier attempt. */
  public void begin(Instant time) throws IOException {
    write(new Span(time.minus(CLOCK_MARGIN), time.plus(AHEAD)));
  }

  /** Call it repeatedly while the directories are being filled. */
  public void extend() {
    try {
      var until = Instant.now().plus(AHEAD);
      var span = read().filter(it -> it.until().plus(RENEW_EVERY).isBefore(until));
      if (span.isPresent()) {
        write(new Span(span.get().from(), until));
      }
    } catch (IOException _) {
      // The copy can continue. If it is interrupted, an operator has to empty the directories.
    }
  }

  /** Whether all that the directory contains was written in this period; false in doubt. */
  boolean covers(Path directory) {
    try (var tree = Files.walk(directory.toRealPath())) {
      var span = read();
      for (var entries = tree.skip(1).iterator(); entries.hasNext(); ) {
        var changed =
            ((FileTime) Files.getAttribute(entries.next(), "unix:ctime", LinkOption.NOFOLLOW_LINKS))
                .toInstant();
        if (span.isEmpty()
            || changed.isBefore(span.get().from())
            || changed.isAfter(span.get().until())) {
          return false;
        }
      }
      return true;
    } catch (IOException | UncheckedIOException _) {
      return false;
    }
  }

  private void write(Span span) throws IOException {
    DurableFiles.replace(file, span.from() + "\n" + span.until() + "\n");
  }

  /** Empty also for the empty file of an earlier release. */
  private Optional<Span> read() throws IOException {
    if (Files.notExists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(Files.readAllLines(file))
          .filter(it -> it.size() == 2)
          .map(it -> new Span(Instant.parse(it.getFirst()), Instant.parse(it.getLast())));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
