package dev.matriarch.replacement;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.BackgroundTask;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * Keeps a restore or an upgrade from filling a disk that the running server uses. The reserve of a
 * file system is a tenth of its size, between 64 MB and 2 GB.
 *
 * @param directories that the work writes to, whose parents exist
 */
public record DiskReserve(List<Path> directories) {
  private static final long MEGABYTE = 1 << 20;
  private static final long MIN_BYTES = 64 * MEGABYTE;
  private static final long MAX_BYTES = 2048 * MEGABYTE;
  private static final int FRACTION = 10;
  private static final Duration POLL_EVERY = Duration.ofMillis(20);

  /** A shell command that fails if a disk of the current data directory is down to its reserve. */
  public static final String SHELL_TEST =
      ("stat -f -c '%%a %%b %%S' . pg_wal/ pg_tblspc/*/ 2>/dev/null | while read free all size; do"
           + " [ $((free * size >= %d && (free * %d >= all || free * size >= %d))) = 1 ] || exit 1;"
           + " done")
          .formatted(MIN_BYTES, FRACTION, MAX_BYTES);

  /** Blocking work that ends when it is interrupted. */
  public interface Work {
    void run() throws IOException, SQLException, InterruptedException;
  }

  /** A sentence for each file system that has no room for the bytes beside these directories. */
  public static List<String> shortages(String purpose, Map<Path, Long> bytes) throws IOException {
    var places = new HashMap<Object, Path>();
    var needed = new TreeMap<Path, Long>();
    for (var each : new TreeMap<>(bytes).entrySet()) {
      var parent = DurableFiles.parentOf(each.getKey());
      var place = places.computeIfAbsent(Files.getAttribute(parent, "unix:dev"), _ -> parent);
      needed.merge(place, each.getValue(), Long::sum);
    }
    var shortages = new ArrayList<String>();
    for (var each : needed.entrySet()) {
      var place = each.getKey();
      if (free(place) < each.getValue() + reserve(place)) {
        shortages.add(
            "%s needs about %d MB and a reserve of %d MB in %s, where %d MB are free. Free some space."
                .formatted(
                    purpose,
                    each.getValue() / MEGABYTE,
                    reserve(place) / MEGABYTE,
                    place,
                    free(place) / MEGABYTE));
      }
    }
    return shortages;
  }

  /** Runs the work. If a disk reaches its reserve, interrupts it, runs {@code undo}, and fails. */
  public void during(Work work, Closeable undo) throws IOException, InterruptedException {
    var task =
        new FutureTask<Void>(() -> {
          work.run();
          return null;
        });
    var thread = BackgroundTask.start("disk-reserve", task);
    var full = Optional.<Path>empty();
    try {
      for (var hasEnded = false; !hasEnded && full.isEmpty(); ) {
        hasEnded = thread.join(POLL_EVERY);
        full =
            directories.stream()
                .map(DurableFiles::parentOf)
                .filter(it -> free(it) < reserve(it))
                .findFirst();
      }
    } finally {
      thread.interrupt();
      thread.join();
    }
    if (full.isPresent()) {
      undo.close();
      throw new StepFailure(
          "less than %d MB were left in %s, so the new files were deleted to protect the running server. Free some space."
              .formatted(reserve(full.get()) / MEGABYTE, full.get()));
    }
    if (task.state() == Future.State.FAILED) {
      throw new StepFailure(StepFailure.reason(task.exceptionNow()));
    }
  }

  private static long free(Path directory) {
    return directory.toFile().getUsableSpace();
  }

  private static long reserve(Path directory) {
    return Math.clamp(directory.toFile().getTotalSpace() / FRACTION, MIN_BYTES, MAX_BYTES);
  }
}
