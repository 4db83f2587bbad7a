package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.replacement.DiskReserve;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What an upgrade copies or converts instead of linking it.
 *
 * @param catalogBytes of the catalogs and sequences of all databases
 * @param transactionBytes of the status of transactions, which the standbys also receive
 */
record CatalogSize(long catalogBytes, long transactionBytes, long largeObjects) {
  private static final String DATABASE =
      """
      SELECT sum(pg_total_relation_size(oid)) || ' ' || (SELECT count(*) FROM pg_largeobject_metadata)
      FROM pg_class
      WHERE relkind = 'r' AND oid < 16384 AND oid <> 'pg_largeobject'::regclass
        AND (NOT relisshared OR current_database() = 'postgres')
      UNION ALL SELECT count(*) * 8192 || ' 0' FROM pg_sequence
      """;
  private static final String TRANSACTIONS =
      """
      SELECT coalesce(sum(size), 0)
      FROM unnest(ARRAY['pg_xact', 'pg_multixact/members', 'pg_multixact/offsets']) directory,
        pg_ls_dir(directory) file, pg_stat_file(directory || '/' || file, true)
      """;

  static CatalogSize of(PostgresHost host) throws IOException, SQLException {
    var bytes = new AtomicLong();
    var objects = new AtomicLong();
    ServerFacts.scanAllDatabases(
        host,
        DATABASE,
        row -> {
          var values = row.split(" ", -1);
          bytes.addAndGet(Long.parseLong(values[0]));
          objects.addAndGet(Long.parseLong(values[1]));
        });
    return new CatalogSize(
        bytes.get(),
        Long.parseLong(ServerFacts.query(host, TRANSACTIONS).getFirst()),
        objects.get());
  }

  long bytes() {
    return catalogBytes + transactionBytes;
  }

  /** A linked standby needs the parcel and the new data. The leader also needs the snapshot. */
  List<String> shortages(UpgradeDirectories directories, boolean isLeader) throws IOException {
    return DiskReserve.shortages(
        "the upgrade", Map.of(directories.next(), bytes() * (isLeader ? 3 : 2)));
  }
}
