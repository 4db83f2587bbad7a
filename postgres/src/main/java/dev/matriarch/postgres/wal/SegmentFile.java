package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Writes into a WAL segment, without syncing it. The agent may be root, so no link is followed. */
final class SegmentFile {
  private SegmentFile() {}

  /** Creates the file if necessary, and extends it with zeros to its full size. */
  static void allocate(Path path, int segmentBytes, Path dataDir) throws IOException {
    if (Files.notExists(path)) {
      OwnedFile.replace(path, new byte[0], dataDir);
    }
    if (Files.size(path) < segmentBytes) {
      write(path, segmentBytes - 1, new byte[1]);
    }
  }

  static void write(Path path, long at, byte[] bytes) throws IOException {
    try (var file =
        Files.newByteChannel(path, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
      file.position(at);
      var rest = ByteBuffer.wrap(bytes);
      while (rest.hasRemaining()) {
        file.write(rest);
      }
    }
  }
}
