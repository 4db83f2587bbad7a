package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unused pages at the end of a WAL segment that was switched early. They are zero on the
 * primary. A standby that has replayed the switch sends them on before it has received them, so a
 * cascaded standby gets the content of a recycled file. Recovery never reads that, but an archive
 * refuses a segment that differs from its own copy.
 */
public final class SegmentPadding {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentPadding.class);

  private SegmentPadding() {}

  /** As {@link #clear}. A failure must not keep the segment, or any other, from being archived. */
  public static boolean tryToClear(Path dataDir, String segment) {
    try {
      return clear(dataDir, segment);
    } catch (IOException e) {
      LOG.warn("could not clear the unused end of the WAL segment {}: {}", segment, e.toString());
      return false;
    }
  }

  /** Zeroes them in a complete segment, and returns whether that has changed it. */
  public static boolean clear(Path dataDir, String segment) throws IOException {
    return clear(dataDir, dataDir.resolve("pg_wal").resolve(segment), segment);
  }

  /**
   * Zeroes them in a segment of another directory, unless that has been truncated or recycled under
   * another name.
   *
   * @return whether the file still has the WAL of its name
   */
  public static boolean clearIfIntact(Path dataDir, Path directory, String segment)
      throws IOException {
    var path = directory.resolve(segment);
    var control =
        ControlFile.read(dataDir)
            .orElseThrow(() -> new IOException("could not read the control file"));
    var format = WalFormat.of(path, control).orElse(null);
    if (format == null || Files.size(path) != format.segmentBytes()) {
      return false;
    }
    var start = WalName.start(segment, format.segmentBytes());
    var header = new byte[WalFormat.SEGMENT_HEADER];
    var isPadding = false;
    var lastPage = start;
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      for (var at = 0; at < format.segmentBytes(); at += format.pageBytes()) {
        file.seek(at);
        file.readFully(header);
        // A leftover is older than its place, and a page of a later segment is newer.
        var age = start + at - WalFormat.view(header).getLong(WalFormat.ADDRESS_AT);
        if (age < 0 || (age == 0 && isPadding) || (age > 0 && at == 0)) {
          return false;
        }
        isPadding = age > 0;
        lastPage = isPadding ? lastPage : start + at;
      }
    }
    // A power failure during pg_rewind can leave zeros in place of the last pages.
    if (isPadding && !SegmentRecords.endsWithSwitch(path, format, lastPage)) {
      return false;
    }
    var _ = clear(dataDir, path, segment);
    return true;
  }

  private static boolean clear(Path dataDir, Path path, String segment) throws IOException {
    var control = ControlFile.read(dataDir).filter(_ -> WalName.isSegment(segment));
    var format = control.isPresent() ? WalFormat.of(path, control.get()).orElse(null) : null;
    if (format == null) {
      return false;
    }
    var start = WalName.start(segment, format.segmentBytes());
    var page = new byte[format.pageBytes()];
    var zeros = new byte[page.length];
    var isChanged = false;
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      for (var at = format.segmentBytes() - page.length; at > 0; at -= page.length) {
        file.seek(at);
        file.readFully(page);
        if (WalFormat.view(page).getLong(WalFormat.ADDRESS_AT) == start + at) {
          break;
        }
        if (!Arrays.equals(page, zeros)) {
          SegmentFile.write(path, at, zeros);
          isChanged = true;
        }
      }
    }
    return isChanged;
  }
}
