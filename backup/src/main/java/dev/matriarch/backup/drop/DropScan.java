package dev.matriarch.backup.drop;

import dev.matriarch.backup.drop.CatalogRows.Place;
import dev.matriarch.backup.drop.CatalogRows.Row;
import dev.matriarch.postgres.wal.WalRecord;
import dev.matriarch.protocol.model.Lsn;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Takes WAL records in order, and collects the drops. A commit record lists the files that it
 * deletes (xact.h), and {@code pg_class} says whose they were: a table whose row was deleted is
 * dropped, and any other is truncated.
 */
public final class DropScan {
  private static final int HAS_INFO = 0x80;
  private static final int HAS_DATABASE = 0x1;
  private static final int HAS_SUBTRANSACTIONS = 0x2;
  private static final int HAS_FILES = 0x4;
  private static final int FILE_BYTES = 12;

  private static final int RELNAMESPACE_AT = 68;
  private static final int RELFILENODE_AT = 88;
  private static final int RELTABLESPACE_AT = 92;

  /** VACUUM FULL and other rewrites give the old file to such a table, and drop that. */
  private static final Pattern TRANSIENT = Pattern.compile("pg_temp_\\d+");

  /** DROP DATABASE overwrites the row just before it deletes it; VACUUM does so at any time. */
  private static final long INVALIDATION_DISTANCE_MAX = 16 << 20;

  /** An OID or a filenode in a database. */
  private record Id(int database, int number) {}

  private record DeletedDatabase(Lsn before, Optional<String> name) {}

  private final int relkindAt;
  private final CatalogRows rows = new CatalogRows();
  private final Map<Id, Row> byFile = new RecentEntries<>();
  private final Set<Id> rewrittenFiles = Collections.newSetFromMap(new RecentEntries<>());
  private final Set<Id> deleted = Collections.newSetFromMap(new RecentEntries<>());
  private final Map<Place, Lsn> overwrittenDatabases = new HashMap<>();
  private final List<DeletedDatabase> deletedDatabases = new ArrayList<>();
  private final List<Drop> drops = new ArrayList<>();
  private Optional<Instant> firstCommit = Optional.empty();

  /** For the WAL of this major version. */
  public DropScan(int major) {
    relkindAt = major < 18 ? 115 : 119;
  }

  /** Oldest first. */
  public List<Drop> drops() {
    return List.copyOf(drops);
  }

  public Optional<Instant> firstCommit() {
    return firstCommit;
  }

  /** Whether a scan that begins earlier could name more of this drop. */
  public boolean lacksEarlierWal(Drop drop) {
    return !rows.hasUnreadableImage()
        && switch (drop) {
          case Drop.Tables it -> it.hasUnnamed();
          case Drop.Database it -> it.name().isEmpty();
        };
  }

  public void read(WalRecord record) {
    var committedAt = record.committedAt();
    if (committedAt.isPresent()) {
      commit(record, committedAt.get());
    } else {
      rows.apply(record, new Changes(record.start()));
    }
  }

  private void commit(WalRecord record, Instant at) {
    var main = record.main().position(Long.BYTES);
    firstCommit = firstCommit.or(() -> Optional.of(at));
    // The files of a database are gone before its commit, so the next commit dates the drop.
    deletedDatabases.forEach(it -> drops.add(new Drop.Database(it.before(), at, it.name())));
    deletedDatabases.clear();
    var flags = (record.info() & HAS_INFO) == 0 ? 0 : main.getInt();
    if ((flags & HAS_FILES) == 0) {
      return;
    }
    var position = main.position() + ((flags & HAS_DATABASE) == 0 ? 0 : 2 * Integer.BYTES);
    if ((flags & HAS_SUBTRANSACTIONS) != 0) {
      position += Integer.BYTES * (1 + main.getInt(position));
    }
    var files = new ArrayList<Id>();
    var count = position + Integer.BYTES > main.limit() ? 0 : main.getInt(position);
    position += Integer.BYTES;
    for (; files.size() < count && position + FILE_BYTES <= main.limit(); position += FILE_BYTES) {
      files.add(new Id(main.getInt(position + 4), main.getInt(position + 8)));
    }
    if (!files.isEmpty()) {
      name(files, record.start(), at);
    }
  }

  private void name(List<Id> files, Lsn commit, Instant at) {
    var dropped = new LinkedHashSet<Drop.Table>();
    var truncated = new LinkedHashSet<Drop.Table>();
    var hasUnnamed = false;
    for (var file : files.reversed()) {
      var row = byFile.remove(file);
      if (rewrittenFiles.remove(file)) {
        continue;
      }
      if (row == null) {
        hasUnnamed = true;
      } else if (row.data().get(relkindAt) == 'r') {
        var tables = deleted.contains(new Id(file.database(), row.oid())) ? dropped : truncated;
        tables.add(new Drop.Table(row.data().getInt(RELNAMESPACE_AT), row.name()));
      }
    }
    if (hasUnnamed || !dropped.isEmpty() || !truncated.isEmpty()) {
      var database = files.getFirst().database();
      drops.add(
          new Drop.Tables(
              commit, at, database, List.copyOf(dropped), List.copyOf(truncated), hasUnnamed));
    }
  }

  private final class Changes implements CatalogRows.Observer {
    private final Lsn at;

    Changes(Lsn at) {
      this.at = at;
    }

    @Override
    public void seen(Place place, Row row) {
      if (place.catalog() == CatalogRows.PG_CLASS) {
        var file = new Id(place.database(), row.data().getInt(RELFILENODE_AT));
        byFile.put(file, row);
        if (TRANSIENT.matcher(row.name()).matches()) {
          rewrittenFiles.add(file);
        }
      }
    }

    @Override
    public void updated(Place place, Row old, Optional<Row> updated) {
      // An earlier DELETE was rolled back.
      deleted.remove(new Id(place.database(), old.oid()));
      var tablespace = old.data().getInt(RELTABLESPACE_AT);
      if (updated.isPresent() && updated.get().data().getInt(RELTABLESPACE_AT) != tablespace) {
        rewrittenFiles.add(new Id(place.database(), old.data().getInt(RELFILENODE_AT)));
      }
    }

    @Override
    public void overwritten(Place place) {
      if (place.catalog() == CatalogRows.PG_DATABASE) {
        overwrittenDatabases.put(place, at);
      }
    }

    @Override
    public void deleted(Place place, Optional<Row> row) {
      if (place.catalog() == CatalogRows.PG_DATABASE) {
        var invalidated = overwrittenDatabases.getOrDefault(place, at);
        var isRecent = at.bytes() - invalidated.bytes() < INVALIDATION_DISTANCE_MAX;
        deletedDatabases.add(new DeletedDatabase(isRecent ? invalidated : at, row.map(Row::name)));
      } else if (row.isPresent()) {
        deleted.add(new Id(place.database(), row.get().oid()));
        // A page can hold older versions of the row, with other names.
        seen(place, row.get());
      }
    }
  }
}
