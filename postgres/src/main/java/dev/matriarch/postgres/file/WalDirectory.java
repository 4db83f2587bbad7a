package dev.matriarch.postgres.file;

import dev.matriarch.protocol.postgres.WalSpace;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The directory {@code pg_wal}. */
public final class WalDirectory {
  private static final long SEGMENT_BYTES_BY_DEFAULT = 16L << 20;
  private static final long SEGMENT_BYTES_MIN = 1L << 20;
  private static final int NAME_LENGTH = 24;

  private WalDirectory() {}

  /** Asks the file system, which may hang; empty if the directory does not exist. */
  public static Optional<WalSpace> space(Path dataDir) {
    var wal = dataDir.resolve("pg_wal");
    try {
      return Optional.of(new WalSpace(Files.getFileStore(wal).getUsableSpace(), segmentBytes(wal)));
    } catch (IOException | DirectoryIteratorException e) {
      return Optional.empty();
    }
  }

  private static long segmentBytes(Path wal) throws IOException {
    try (var files = Files.newDirectoryStream(wal, WalDirectory::isSegment)) {
      for (var file : files) {
        // A segment can be cut short, as by a full disk or a faulty file system.
        var bytes = Files.size(file);
        if (bytes >= SEGMENT_BYTES_MIN && Long.bitCount(bytes) == 1) {
          return bytes;
        }
      }
    }
    return SEGMENT_BYTES_BY_DEFAULT;
  }

  private static boolean isSegment(Path file) {
    var name = String.valueOf(file.getFileName());
    return name.length() == NAME_LENGTH
        && name.chars().allMatch(it -> Character.digit(it, 16) >= 0);
  }
}
