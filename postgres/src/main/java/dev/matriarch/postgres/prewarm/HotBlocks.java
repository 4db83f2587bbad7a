package dev.matriarch.postgres.prewarm;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A list of blocks, the most valuable first. It stays compressed in memory, as it is sent: the
 * block size, then a path and a bitmap for each file, then an empty path.
 */
public final class HotBlocks {
  /** No further file is added. Even randomly scattered blocks take only about a byte each. */
  private static final int FULL_BYTES = 16 << 20;

  /** Limits what a receiver has to accept. */
  public static final int BYTES_MAX = 2 * FULL_BYTES;

  /** Relative to the data directory. Temporary relations have other names. */
  static final Pattern RELATION_FILE =
      Pattern.compile("(global|(base|pg_tblspc/\\d+/PG_\\w+)/\\d+)/\\d+(_fsm|_vm)?(\\.\\d+)?");

  private final byte[] encoded;

  /** The content is checked when it is used. */
  public HotBlocks(byte[] encoded) {
    this.encoded = encoded;
  }

  public int size() {
    return encoded.length;
  }

  /** At most {@code length} bytes of the encoded list. */
  public byte[] part(int offset, int length) {
    return Arrays.copyOfRange(encoded, offset, Math.min(size(), offset + length));
  }

  record Entry(String path, BitSet blocks) {}

  Cursor open() throws IOException {
    var in =
        new DataInputStream(
            new BufferedInputStream(new GZIPInputStream(new ByteArrayInputStream(encoded))));
    var blockBytes = in.readUnsignedShort();
    if (Integer.bitCount(blockBytes) != 1) {
      in.close();
      throw new IOException("the list of hot blocks has an invalid block size");
    }
    return new Cursor(in, blockBytes);
  }

  record Cursor(DataInputStream in, int blockBytes) implements AutoCloseable {
    Optional<Entry> next() throws IOException {
      var path = in.readUTF();
      if (path.isEmpty()) {
        return Optional.empty();
      }
      var length = in.readInt();
      if (!RELATION_FILE.matcher(path).matches() || length < 0 || length > FULL_BYTES) {
        throw new IOException("the list of hot blocks has an entry that is not a relation file");
      }
      return Optional.of(new Entry(path, BitSet.valueOf(in.readNBytes(length))));
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  static final class Builder {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out;

    Builder(int blockBytes) throws IOException {
      out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(bytes)));
      out.writeShort(blockBytes);
    }

    void add(String path, BitSet blocks) throws IOException {
      if (!blocks.isEmpty() && bytes.size() < FULL_BYTES) {
        var bitmap = blocks.toByteArray();
        out.writeUTF(path);
        out.writeInt(bitmap.length);
        out.write(bitmap);
      }
    }

    HotBlocks build() throws IOException {
      out.writeUTF("");
      out.close();
      return new HotBlocks(bytes.toByteArray());
    }
  }
}
