package dev.matriarch.backup.drop;

import dev.matriarch.postgres.wal.WalRecord;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;

/**
 * Follows the rows of {@code pg_class} and {@code pg_database} through WAL (heapam_xlog.h). The
 * record of a DELETE has only the row's place. The row itself is in the image that the first change
 * of its page after a checkpoint logs, or in a later INSERT or UPDATE.
 */
final class CatalogRows {
  static final int PG_CLASS = 1259;
  static final int PG_DATABASE = 1262;

  private static final int INSERT = 0x00;
  private static final int DELETE = 0x10;
  private static final int UPDATE = 0x20;
  private static final int HOT_UPDATE = 0x40;
  private static final int HAS_PREFIX = 0x20;
  private static final int HAS_SUFFIX = 0x40;
  private static final int PAGE_HEADER = 24;
  private static final int PAGE_LOWER_AT = 12;
  private static final int TUPLE_HEADER = 23;

  /** The first bytes of a row's data, which begins with an OID and a name in both catalogs. */
  record Row(ByteBuffer data) {
    private static final int BYTES = 120;
    private static final int NAME_BYTES = 64;

    static Row empty() {
      return new Row(ByteBuffer.allocate(BYTES).order(ByteOrder.nativeOrder()));
    }

    int oid() {
      return data.getInt(0);
    }

    String name() {
      var padded = StandardCharsets.UTF_8.decode(data.slice(Integer.BYTES, NAME_BYTES));
      return padded.toString().replaceFirst("(?s)\0.*", "");
    }

    /**
     * A copy in which the bytes of {@code source} from {@code from} on replace those at {@code at}.
     */
    Row with(int at, ByteBuffer source, int from) {
      var copy = empty().data().put(0, data, 0, BYTES);
      return new Row(
          at < BYTES
              ? copy.put(at, source, from, Math.min(BYTES - at, source.limit() - from))
              : copy);
    }
  }

  /** Where a version of a row is stored. */
  record Place(int database, int catalog, int block, int item) {
    static Place of(WalRecord.Block block, int item) {
      return new Place(block.database(), block.file(), block.number(), item);
    }
  }

  /** Is told what the records do to the catalogs. */
  interface Observer {
    /** A version of a row, which may be an old one. */
    void seen(Place place, Row row);

    void updated(Place place, Row old, Optional<Row> updated);

    void overwritten(Place place);

    void deleted(Place place, Optional<Row> row);
  }

  private final Map<Place, Row> rows = new RecentEntries<>();
  private boolean hasUnreadableImage;

  /** Whether more WAL would be of no use, because its images cannot be read. */
  boolean hasUnreadableImage() {
    return hasUnreadableImage;
  }

  void apply(WalRecord record, Observer observer) {
    var isOfCatalog = false;
    for (var block : record.blocks()) {
      if (block.fork() == 0 && (block.file() == PG_CLASS || block.file() == PG_DATABASE)) {
        isOfCatalog = true;
        block.image().ifPresent(it -> readPage(block, it.page(), observer));
      }
    }
    if (!isOfCatalog || record.manager() != WalRecord.HEAP) {
      return;
    }
    var block = record.blocks().getFirst();
    var main = record.main();
    switch (record.kind()) {
      case INSERT -> store(block, main.getShort(0), 0, Optional.empty(), observer);
      case UPDATE, HOT_UPDATE -> {
        var place = Place.of(oldBlock(record), main.getShort(4));
        var old = Optional.ofNullable(rows.get(place));
        store(block, main.getShort(12), main.get(7), old, observer);
        var updated = Optional.ofNullable(rows.get(Place.of(block, main.getShort(12))));
        old.ifPresent(it -> observer.updated(place, it, updated));
      }
      case DELETE -> {
        var place = Place.of(block, main.getShort(4));
        observer.deleted(place, Optional.ofNullable(rows.get(place)));
      }
      case WalRecord.HEAP_IN_PLACE -> observer.overwritten(Place.of(block, main.getShort(0)));
      default -> {}
    }
  }

  /** An update names a second page of the table only if the row moves. */
  private static WalRecord.Block oldBlock(WalRecord record) {
    return record.blocks().stream().filter(it -> it.fork() == 0).toList().getLast();
  }

  private void readPage(WalRecord.Block block, Optional<ByteBuffer> image, Observer observer) {
    if (image.isEmpty()) {
      hasUnreadableImage = true;
      return;
    }
    var page = image.get();
    var items = (page.getShort(PAGE_LOWER_AT) - PAGE_HEADER) / Integer.BYTES;
    for (var item = 1; item <= items; item++) {
      // 15 bits of offset, 2 of state and 15 of length, which is 0 without a tuple.
      var pointer = page.getInt(PAGE_HEADER + (item - 1) * Integer.BYTES);
      if (pointer >>> 17 > 0) {
        var tuple = pointer & 0x7FFF;
        var data = tuple + Byte.toUnsignedInt(page.get(tuple + TUPLE_HEADER - 1));
        put(Place.of(block, item), Row.empty().with(0, page, data), observer);
      }
    }
  }

  /** An update omits the bytes at both ends that equal those of the old version. */
  private void store(
      WalRecord.Block block, int item, int flags, Optional<Row> old, Observer observer) {
    var place = Place.of(block, item);
    var data = block.data();
    if (block.image().isPresent()) {
      return;
    }
    if (old.isEmpty() && (flags & (HAS_PREFIX | HAS_SUFFIX)) != 0) {
      rows.remove(place);
      return;
    }
    var prefix = (flags & HAS_PREFIX) == 0 ? 0 : data.getShort(0);
    var header = Short.BYTES * Integer.bitCount(flags & (HAS_PREFIX | HAS_SUFFIX));
    var nullBits = Byte.toUnsignedInt(data.get(header + 4)) - TUPLE_HEADER;
    put(place, old.orElseGet(Row::empty).with(prefix, data, header + 5 + nullBits), observer);
  }

  private void put(Place place, Row row, Observer observer) {
    rows.put(place, row);
    observer.seen(place, row);
  }
}
