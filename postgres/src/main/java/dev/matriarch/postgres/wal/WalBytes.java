package dev.matriarch.postgres.wal;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/** Reads the files in a member's {@code pg_wal}, without the help of its PostgreSQL. */
public interface WalBytes {
  /** Fits into one message between agents. */
  int CHUNK = 128 << 10;

  /**
   * Returns {@link #CHUNK} bytes, or fewer at the end of the file.
   *
   * @param name of a segment or a timeline history file
   */
  byte[] read(String name, long offset) throws IOException;

  /** The files of a local data directory. */
  static WalBytes in(Path dataDir) {
    return ofDirectory(dataDir.resolve("pg_wal"));
  }

  static WalBytes ofDirectory(Path directory) {
    return (name, offset) -> {
      if (!WalFormat.FILE_NAME.matcher(name).matches() || offset < 0) {
        throw new IOException("invalid WAL file name or offset");
      }
      var path = directory.resolve(name);
      try (var file = Files.newByteChannel(path, LinkOption.NOFOLLOW_LINKS)) {
        return Channels.newInputStream(file.position(offset)).readNBytes(CHUNK);
      }
    };
  }
}
