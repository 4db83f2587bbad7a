package dev.matriarch.multijvm.archive;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.File;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Requires that a backup and the WAL archive restore the acknowledged rows.
 *
 * <p>The archive has caught up when the primary has archived the segment with the last row and has
 * no earlier file in its queue, and no other member has added an earlier file for {@code patience}.
 * A restore that has all rows ends the wait early.
 *
 * <p>The check repairs nothing. It only ends the primary's current segment, as {@code
 * archive_timeout} would. It runs no checkpoint, which would queue the segments without a status.
 *
 * @param backup from before the faults, so that a later one cannot hide a hole
 * @param patience how long the archive may make no progress
 */
public record ArchiveCheck(
    TestCluster cluster, PostgresPrograms programs, Backup backup, Duration patience) {
  /** Less than {@code archive_timeout}, and than the pause of an archiver that has failed. */
  public static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Files that arrive in quick succession cause only one more restore. */
  private static final Duration BURST = Duration.ofSeconds(2);

  private static final Duration POLL = Duration.ofMillis(250);
  private static final String READY = ".ready";

  /** pgBackRest appends a checksum, and {@code .tmp} while it writes. */
  private static final Pattern WAL_FILE =
      Pattern.compile(
          "([0-9A-F]{24}(\\.partial)?|[0-9A-F]{8}\\.history)(-[0-9a-f]{40}(\\.\\w+)?)?");

  /**
   * Ends the current segment, waits until the archive has caught up, and restores.
   *
   * @param keys of the rows in {@code table} that were acknowledged before this call
   * @throws AssertionError if the archiver is stuck, or a row is missing
   */
  public void require(JvmNode primary, String table, Collection<Long> keys) {
    var last = ask(primary, "SELECT pg_walfile_name(pg_switch_wal() - 1)");
    awaitArchiver(primary, last);
    requireRows(last, table, keys);
  }

  /** As {@link #require}, but the cluster has to end the segment with the last row by itself. */
  public void requireWithoutSwitch(JvmNode primary, String table, Collection<Long> keys) {
    requireRows(ask(primary, "SELECT pg_walfile_name(pg_current_wal_lsn())"), table, keys);
  }

  private void awaitArchiver(JvmNode primary, String last) {
    for (var queue = queue(primary, last); !queue.isEmpty(); queue = queue(primary, last)) {
      var before = queue;
      // An archiver that has failed three times pauses for a minute.
      if (!happensWithin(patience.multipliedBy(3), () -> !queue(primary, last).equals(before))) {
        throw new AssertionError(
            "the archiver of %s is stuck: it has not archived %s in %d s%n%s%n%s"
                .formatted(
                    primary,
                    queue.getFirst(),
                    patience.multipliedBy(3).toSeconds(),
                    queue,
                    ask(primary, "SELECT it::text FROM pg_stat_archiver it")));
      }
    }
  }

  private static List<String> queue(JvmNode primary, String last) {
    return UncheckedFiles.list(primary.dataDir().resolve("pg_wal/archive_status")).stream()
        .map(it -> it.getFileName().toString())
        .filter(it -> it.endsWith(READY))
        .map(it -> it.substring(0, it.length() - READY.length()))
        .filter(it -> it.compareTo(last) <= 0)
        .sorted()
        .toList();
  }

  private void requireRows(String last, String table, Collection<Long> keys) {
    while (true) {
      var files = archived(last);
      var restored = new Recovery(cluster, programs, backup).read(table);
      var found = keys.stream().filter(restored.keys()::contains).count();
      if (found == keys.size()) {
        return;
      }
      if (!grows(files, last, patience)) {
        throw new AssertionError(
            "a restore of %s has %d of %d acknowledged rows%n%s%nThe archive has:%n%s"
                .formatted(backup, found, keys.size(), restored.log(), String.join("\n", files)));
      }
      do {
        files = archived(last);
      } while (grows(files, last, BURST));
    }
  }

  private boolean grows(List<String> files, String last, Duration time) {
    return happensWithin(time, () -> !files.containsAll(archived(last)));
  }

  private static boolean happensWithin(Duration time, BooleanSupplier event) {
    var end = System.nanoTime() + time.toNanos();
    while (!event.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      Await.pause(POLL);
    }
    return true;
  }

  /** The WAL files up to a segment. */
  private List<String> archived(String last) {
    return below(backup.archive().toFile())
        .map(it -> WAL_FILE.matcher(it.getName()))
        .filter(Matcher::matches)
        .map(it -> it.group(1))
        .filter(it -> it.compareTo(last) <= 0)
        .sorted()
        .toList();
  }

  /** Unlike {@link java.nio.file.Files#walk}, this tolerates files that are renamed meanwhile. */
  private static Stream<File> below(File directory) {
    return Stream.ofNullable(directory.listFiles())
        .flatMap(Stream::of)
        .flatMap(it -> it.isDirectory() ? below(it) : Stream.of(it));
  }

  private static String ask(JvmNode primary, String query) {
    try (var link = primary.target().connect()) {
      link.setTimeout(TestCluster.TIMEOUT);
      return link.ask(query);
    } catch (SQLException e) {
      throw new IllegalStateException("%s on %s: %s".formatted(query, primary, e.getMessage()), e);
    }
  }
}
