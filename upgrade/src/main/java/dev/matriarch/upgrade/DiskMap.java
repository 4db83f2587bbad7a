package dev.matriarch.upgrade;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A hash table of short strings in a file, for more entries than the agent's heap holds. The file
 * begins with the offset of the newest entry of each bucket, and each entry has that of the next.
 */
final class DiskMap implements Closeable {
  private static final int BUCKETS = 1 << 20;
  private static final int ENTRY_BYTES_MAX = 1024;

  private final RandomAccessFile file;
  private final byte[] bytes = new byte[ENTRY_BYTES_MAX];
  private final ByteBuffer buffer = ByteBuffer.wrap(bytes);
  private long end;

  /** Creates the file unless it exists. */
  DiskMap(Path path) throws IOException {
    file = new RandomAccessFile(path.toFile(), "rw");
    end = Math.max(file.length(), (long) BUCKETS * Long.BYTES);
    file.setLength(end);
  }

  void put(String key, String value) throws IOException {
    var next = read(bucket(key), Long.BYTES).getLong();
    buffer.clear().putLong(next);
    for (var text : List.of(key, value)) {
      var encoded = text.getBytes(StandardCharsets.UTF_8);
      buffer.putInt(encoded.length).put(encoded);
    }
    var entry = end;
    end += buffer.position();
    write(entry);
    buffer.clear().putLong(entry);
    write(bucket(key));
  }

  Optional<String> get(String key) throws IOException {
    var entry = read(bucket(key), Long.BYTES).getLong();
    while (entry != 0) {
      entry = read(entry, (int) Math.min(ENTRY_BYTES_MAX, end - entry)).getLong();
      if (nextText().equals(key)) {
        return Optional.of(nextText());
      }
    }
    return Optional.empty();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private static long bucket(String key) {
    return (long) Math.floorMod(key.hashCode(), BUCKETS) * Long.BYTES;
  }

  private String nextText() {
    var encoded = new byte[buffer.getInt()];
    buffer.get(encoded);
    return new String(encoded, StandardCharsets.UTF_8);
  }

  private ByteBuffer read(long offset, int length) throws IOException {
    file.seek(offset);
    file.readFully(bytes, 0, length);
    return buffer.clear();
  }

  private void write(long offset) throws IOException {
    file.seek(offset);
    file.write(bytes, 0, buffer.position());
  }
}
