package dev.matriarch.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class SegmentRecordsTest {
  private static final int SEGMENT_BYTES = 1 << 20;

  /** The first point, and those whose record continues on another page, with the record's start. */
  private static final String POINTS =
      """
      WITH points AS MATERIALIZED (
        SELECT i, pg_current_wal_insert_lsn() - '0/0' AS start, pg_create_restore_point('p' || i) - '0/0' AS stop
        FROM generate_series(1, 25000) i)
      SELECT 'p' || i, start, start::bigint >> 20 <> (stop::bigint - 1) >> 20 FROM points
      WHERE i = 1 OR start::bigint >> 20 <> (stop::bigint - 1) >> 20
        OR i < 1500 AND start::bigint >> 13 <> (stop::bigint - 1) >> 13
      """;

  @Test
  void aPointIsFoundAlsoIfItsRecordSpansPagesOrSegments() throws Exception {
    var parameters = ", autovacuum: 'off', log_min_messages: fatal, wal_keep_size: 64MB";
    try (var host =
        new TestHost(
            "a",
            TestPlace.directory("matriarch-points"),
            parameters,
            "initdb: [{wal-segsize: 1}]",
            "")) {
      assertThat(
              host.postgres.initialise(
                  host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      List<List<String>> points;
      try (var connection = host.connect()) {
        points = Sql.rows(connection, POINTS, Sql::columns);
      }
      var end = Lsn.parse(host.query("SELECT pg_switch_wal()")).bytes();

      assertThat(points).anyMatch(it -> it.getLast().equals("t")).hasSizeGreaterThan(10);
      for (var point : points) {
        assertThat(find(host, point.getFirst(), end))
            .containsExactly(new Lsn(Long.parseLong(point.get(1))));
      }
      assertThat(find(host, "p", end)).isEmpty();
      assertThat(find(host, "é".repeat(63), end)).isEmpty();
    }
  }

  private static List<Lsn> find(TestHost host, String name, long end) throws IOException {
    var found = new ArrayList<Lsn>();
    for (var at = end - 1; Files.exists(file(host, at)); at -= SEGMENT_BYTES) {
      SegmentRecords.read(
          file(host, at),
          file(host, at + SEGMENT_BYTES),
          it -> {
            if (it.isRestorePoint(name)) {
              found.add(it.start());
            }
          });
    }
    return found;
  }

  private static Path file(TestHost host, long lsn) {
    return host.dataDir().resolve("pg_wal").resolve(WalName.segment(1, lsn, SEGMENT_BYTES));
  }
}
