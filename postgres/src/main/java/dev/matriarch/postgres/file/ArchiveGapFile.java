package dev.matriarch.postgres.file;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records that the WAL archive may have gaps, one on each line. A line is removed when its segments
 * have been archived. The operator removes the others with the file, unless the leader watches the
 * backups.
 */
public record ArchiveGapFile(Path controlDir) {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveGapFile.class);
  private static final Object LOCK = new Object();

  private static final Pattern RANGE = Pattern.compile("([0-9A-F]{24})(?: to ([0-9A-F]{24}))?");

  /** The line names only the first missing segment, as agents of 0.5.0 always did. */
  private static final String OPEN_END = "had already removed it";

  private static final String LACKS = "does not have that WAL";

  /** Further gaps share one line, which only a backup or the operator removes. */
  private static final int LINES_MAX = 20;

  private static final String MORE = "the agent's log names further gaps";

  /**
   * Logs and records a gap.
   *
   * @param reason names the segments as {@link SegmentRange#text} does, if they are known
   */
  public void record(String reason) {
    LOG.warn("the WAL archive may have a gap: {}", reason);
    synchronized (LOCK) {
      try {
        var lines = new ArrayList<>(lines());
        var line = lines.size() < LINES_MAX ? reason.replace('\n', ' ') : MORE;
        lines.remove(line);
        lines.add(line);
        write(lines);
      } catch (IOException e) {
        LOG.warn("could not write {}: {}", file(), e.toString());
      }
    }
  }

  /** Records the part of the previous primary's backlog that this member cannot archive. */
  public void recordMissing(SegmentRange range) {
    record(
        "the previous primary had not archived %s, and this member %s"
            .formatted(
                range.hasEnd() ? range.text() : range.first(), range.hasEnd() ? LACKS : OPEN_END));
  }

  /** Forgets the gaps if the last one was recorded before a good backup began. */
  public void clearIfBefore(Instant backupStart) throws IOException {
    synchronized (LOCK) {
      if (Files.exists(file())
          && Files.getLastModifiedTime(file()).toInstant().isBefore(backupStart)) {
        DurableFiles.delete(file());
        LOG.info("removed {}, because a good backup was taken after the gap", file());
      }
    }
  }

  public List<SegmentRange> gaps() throws IOException {
    return lines().stream().map(ArchiveGapFile::range).toList();
  }

  /** The gaps of {@link #recordMissing} that have an end. Another member may have that WAL. */
  public List<SegmentRange> lacking() throws IOException {
    return lines().stream().filter(it -> it.endsWith(LACKS)).map(ArchiveGapFile::range).toList();
  }

  /** Forgets the gaps whose segments have been archived since. */
  public void clearFilled(Predicate<SegmentRange> isFilled) throws IOException {
    synchronized (LOCK) {
      var lines = new ArrayList<>(lines());
      var filled = lines.stream().filter(it -> isFilled.test(range(it))).toList();
      if (!lines.removeAll(filled)) {
        return;
      }
      if (lines.isEmpty()) {
        DurableFiles.delete(file());
      } else {
        var recorded = Files.getLastModifiedTime(file());
        write(lines);
        Files.setLastModifiedTime(file(), recorded);
      }
      filled.forEach(it -> LOG.info("the gap in the WAL archive is filled: {}", range(it).text()));
    }
  }

  /** What to show to the operator; empty if no gap is recorded. */
  public Optional<String> problem() throws IOException {
    var lines = lines();
    if (lines.isEmpty()) {
      return Optional.empty();
    }
    var mayBeFilled = lines.stream().allMatch(it -> it.endsWith(LACKS));
    return Optional.of(
        "may have left a gap in the WAL archive: %s. %s a new base backup, then remove %s"
            .formatted(
                String.join("; ", lines),
                mayBeFilled
                    ? "The previous primary fills the gap once it has rejoined. If it cannot, take"
                    : "Take",
                file()));
  }

  private static SegmentRange range(String line) {
    var names = RANGE.matcher(line);
    if (!names.find()) {
      return SegmentRange.ALL;
    }
    var first = names.group(1);
    return line.contains(OPEN_END)
        ? SegmentRange.from(first)
        : new SegmentRange(first, Objects.requireNonNullElse(names.group(2), first));
  }

  private List<String> lines() throws IOException {
    try {
      return Files.readString(file()).strip().lines().toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  @GuardedBy("LOCK")
  private void write(List<String> lines) throws IOException {
    DurableFiles.replace(file(), String.join("\n", lines) + "\n");
  }

  private Path file() {
    return controlDir.resolve("archive-gap");
  }
}
