package dev.matriarch.multijvm.bench.backup;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Indexed tables with numbers, times, UUIDs and text. They compress to about 40%; those of pgbench
 * are mostly blanks, which would favor a backup.
 */
record Orders(int megabytes) {
  private static final int TABLES = 2;
  private static final int ROWS_PER_MEGABYTE = 3000;

  /** The rows repeat at a distance that no compression spans. */
  private static final int DISTINCT_ROWS = 30_000;

  /** Each update writes a page to the WAL. */
  private static final int UPDATES_PER_MEGABYTE = 2;

  void create(JvmNode primary) {
    primary.executeSlow(templates());
    IntStream.range(0, TABLES)
        .mapToObj(table ->
            CompletableFuture.runAsync(
                () ->
                    primary.executeSlow(
                        rows(table),
                        "ALTER TABLE orders%d ADD PRIMARY KEY (id)".formatted(table),
                        "VACUUM ANALYZE orders" + table),
                Thread::startVirtualThread))
        .toList()
        .forEach(CompletableFuture::join);
    primary.executeSlow("DROP TABLE templates", "CHECKPOINT");
  }

  /** Writes WAL of 2 to 3% of the data's size. */
  void update(JvmNode primary) {
    primary.executeSlow(
        "UPDATE orders0 SET amount = amount + 1 WHERE id = ANY (ARRAY(SELECT (random() * %d)::bigint FROM generate_series(1, %d)))"
            .formatted((long) batches() * DISTINCT_ROWS, megabytes * UPDATES_PER_MEGABYTE));
  }

  private static String templates() {
    return """
    CREATE UNLOGGED TABLE templates AS
    SELECT n, (random() * 1e6)::int AS customer, round(random()::numeric * 1000, 2) AS amount,
           now() - random() * interval '3 years' AS ordered, md5(n::text)::uuid AS token,
           (SELECT string_agg(left(md5((random() ^ 3 * 5000)::int::text), 4 + word %% 7), ' ')
              FROM generate_series(1, 28 + n %% 5) word) AS note
      FROM generate_series(0, %d) n\
    """
        .formatted(DISTINCT_ROWS - 1);
  }

  private String rows(int table) {
    return """
    CREATE TABLE orders%d AS
    SELECT batch::bigint * %d + n AS id, customer, amount, ordered, token, note
      FROM generate_series(0, %d) batch, LATERAL (SELECT * FROM templates OFFSET 0 * batch) template\
    """
        .formatted(table, DISTINCT_ROWS, batches() - 1);
  }

  private int batches() {
    return Math.toIntExact(
        Math.ceilDiv((long) megabytes * ROWS_PER_MEGABYTE, TABLES * DISTINCT_ROWS));
  }
}
