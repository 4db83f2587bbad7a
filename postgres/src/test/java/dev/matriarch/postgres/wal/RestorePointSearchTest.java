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
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class RestorePointSearchTest {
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
            .contains(new Lsn(Long.parseLong(point.get(1))));
      }
      assertThat(find(host, "p", end)).isEmpty();
      assertThat(find(host, "é".repeat(63), end)).isEmpty();
    }
  }

  private static Optional<Lsn> find(TestHost host, String name, long end) throws IOException {
    var search = new RestorePointSearch(name);
    for (var at = end - 1; ; at -= SEGMENT_BYTES) {
      var file = host.dataDir().resolve("pg_wal").resolve(WalName.segment(1, at, SEGMENT_BYTES));
      if (Files.notExists(file)) {
        return Optional.empty();
      }
      var found = search.lastIn(file);
      if (found.isPresent()) {
        return found;
      }
    }
  }
}
