package dev.matriarch.postgres.wal;

import java.nio.ByteBuffer;
import java.util.Optional;

/** A full-page image in a WAL record, which lacks the page's free space and may be compressed. */
public record PageImage(Header header, ByteBuffer stored) {
  private static final int HAS_HOLE = 0x01;
  private static final int MAGIC_OF_15 = 0xD110;

  /** How the image is stored; {@code bytes} is its size in the record. */
  public record Header(
      int bytes, int holeAt, int holeBytes, int pageBytes, PageCompression compression) {
    static Header read(ByteBuffer body, WalFormat format) {
      var bytes = Short.toUnsignedInt(body.getShort());
      var holeAt = Short.toUnsignedInt(body.getShort());
      var flags = body.get();
      // One bit for each method of compression.
      var methods = Short.toUnsignedInt(format.magic()) < MAGIC_OF_15 ? flags >> 1 & 1 : flags >> 2;
      var page = format.pageBytes();
      if (methods == 0) {
        return new Header(bytes, holeAt, page - bytes, page, PageCompression.NONE);
      }
      var hole = (flags & HAS_HOLE) == 0 ? 0 : Short.toUnsignedInt(body.getShort());
      var compression =
          methods == 1
              ? PageCompression.PGLZ
              : methods == 2 ? PageCompression.LZ4 : PageCompression.ZSTD;
      return new Header(bytes, holeAt, hole, page, compression);
    }
  }

  /** Empty if this host cannot decompress the image. */
  public Optional<ByteBuffer> page() {
    var used = new byte[header.pageBytes() - header.holeBytes()];
    if (!header.compression().decompress(stored, used)) {
      return Optional.empty();
    }
    var page = WalFormat.view(new byte[header.pageBytes()]);
    var at = header.holeAt();
    page.put(0, used, 0, at).put(at + header.holeBytes(), used, at, used.length - at);
    return Optional.of(page);
  }
}
