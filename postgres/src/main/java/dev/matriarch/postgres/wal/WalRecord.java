package dev.matriarch.postgres.wal;

import dev.matriarch.protocol.model.Lsn;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A decoded WAL record (xlogrecord.h).
 *
 * @param manager the ID of its resource manager
 * @param main the data that belongs to no block
 */
public record WalRecord(Lsn start, int manager, int info, List<Block> blocks, ByteBuffer main) {
  public static final int HEAP = 10;
  public static final int HEAP_IN_PLACE = 0x70;

  private static final int XLOG = 0;
  private static final int TRANSACTION = 1;
  private static final int DATABASE = 4;
  private static final int TABLESPACE = 5;
  private static final int COMMIT = 0x00;
  private static final int COMMIT_PREPARED = 0x30;
  private static final int RESTORE_POINT = 0x70;
  private static final Instant EPOCH = Instant.parse("2000-01-01T00:00:00Z");

  private static final int BLOCK_ID_MAX = 32;
  private static final int TOP_LEVEL_XID = 252;
  private static final int ORIGIN = 253;
  private static final int LONG_DATA = 254;
  private static final int FORK_MASK = 0x0F;
  private static final int HAS_IMAGE = 0x10;
  private static final int SAME_RELATION = 0x80;

  /**
   * A page that the record changes.
   *
   * @param file the relation's filenode
   * @param image the page after the change
   */
  public record Block(
      int database, int file, int fork, int number, Optional<PageImage> image, ByteBuffer data) {}

  private record BlockHeader(
      int database, int file, int fork, int number, Optional<PageImage.Header> image, int bytes) {}

  /** The kind of a record of a table or a transaction, without its flags. */
  public int kind() {
    return info & 0x70;
  }

  /** Empty unless this record commits a transaction. */
  public Optional<Instant> committedAt() {
    return manager == TRANSACTION && (kind() == COMMIT || kind() == COMMIT_PREPARED)
        ? Optional.of(EPOCH.plus(main.getLong(0), ChronoUnit.MICROS))
        : Optional.empty();
  }

  /** Whether this is a restore point of that name, which follows its time and ends with a zero. */
  public boolean isRestorePoint(String name) {
    if (manager != XLOG || (info & 0xF0) != RESTORE_POINT) {
      return false;
    }
    var wanted = StandardCharsets.UTF_8.encode(name + "\0");
    return Long.BYTES + wanted.limit() <= main.limit()
        && main.slice(Long.BYTES, wanted.limit()).equals(wanted);
  }

  /**
   * Whether this is DROP DATABASE or DROP TABLESPACE, or changes a shared catalog in place, as the
   * former does to mark its database as invalid. All these take effect without a commit.
   */
  public boolean dropsBeforeCommit(int major) {
    return switch (manager) {
      case DATABASE -> kind() == (major < 15 ? 0x10 : 0x20);
      case TABLESPACE -> kind() == 0x10;
      case HEAP -> kind() == HEAP_IN_PLACE && blocks.getFirst().database() == 0;
      default -> false;
    };
  }

  /**
   * Decodes the bytes after the record's header.
   *
   * @param body may lack the end of the main data
   * @param bytes of the whole body
   */
  static WalRecord decode(
      Lsn start, int manager, int info, ByteBuffer body, int bytes, WalFormat format) {
    var headers = new ArrayList<BlockHeader>();
    var payload = 0L;
    while (bytes - body.position() > payload) {
      var id = Byte.toUnsignedInt(body.get());
      if (id <= BLOCK_ID_MAX) {
        var header = blockHeader(body, headers, format);
        headers.add(header);
        payload += header.bytes() + header.image().map(PageImage.Header::bytes).orElse(0);
      } else if (id == TOP_LEVEL_XID) {
        var _ = body.getInt();
      } else if (id == ORIGIN) {
        var _ = body.getShort();
      } else {
        payload += id == LONG_DATA ? body.getInt() : Byte.toUnsignedInt(body.get());
      }
    }
    var blocks = new ArrayList<Block>();
    for (var it : headers) {
      var image = it.image().map(header -> new PageImage(header, take(body, header.bytes())));
      blocks.add(
          new Block(
              it.database(), it.file(), it.fork(), it.number(), image, take(body, it.bytes())));
    }
    return new WalRecord(start, manager, info, blocks, take(body, body.remaining()));
  }

  private static BlockHeader blockHeader(
      ByteBuffer body, List<BlockHeader> earlier, WalFormat format) {
    var flags = body.get();
    var bytes = Short.toUnsignedInt(body.getShort());
    var image =
        (flags & HAS_IMAGE) == 0
            ? Optional.<PageImage.Header>empty()
            : Optional.of(PageImage.Header.read(body, format));
    var fork = flags & FORK_MASK;
    if ((flags & SAME_RELATION) != 0) {
      var last = earlier.getLast();
      return new BlockHeader(last.database(), last.file(), fork, body.getInt(), image, bytes);
    }
    var _ = body.getInt(); // the tablespace
    return new BlockHeader(body.getInt(), body.getInt(), fork, body.getInt(), image, bytes);
  }

  private static ByteBuffer take(ByteBuffer body, int bytes) {
    var part = body.slice(body.position(), bytes).order(body.order());
    body.position(body.position() + bytes);
    return part;
  }
}
