package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real standby, whose primary is shut down. */
@Tag("postgres")
class ArrivingWalTest {
  private PgFixture postgres;
  private final Queue<Position> told = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void make() throws Exception {
    postgres = new PgFixture();
  }

  @AfterEach
  void remove() throws Exception {
    postgres.close();
  }

  @Test
  void theEndOfThePrimarysLastWalIsReported() throws Exception {
    var primary = postgres.primary("primary");
    var standby = postgres.standby("standby", primary);
    var arriving = new ArrivingWal(() -> PgConnection.local(standby.settings()), told::add);
    arriving.await(true, false);
    PgFixture.eventually(() -> !told.isEmpty());
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    primary.stop();
    PgFixture.eventually(() ->
        told.stream()
            .reduce((_, newest) -> newest)
            .map(Position::lsn)
            .equals(Optional.of(Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()")))));
    assertThat(List.copyOf(told)).isSorted().doesNotHaveDuplicates();
    arriving.await(false, false);
    PgFixture.eventually(() ->
        standby
            .query("SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_last_wal%'")
            .equals("0"));
  }

  @Test
  void aServerThatWasDownIsQueriedAgainAtTheNextWait() throws Exception {
    var standby = postgres.standby("standby", postgres.primary("primary"));
    var settings = standby.settings();
    standby.stop();
    var arriving = new ArrivingWal(() -> PgConnection.local(settings), told::add);
    arriving.await(true, false);
    standby.start();
    PgFixture.eventually(() -> {
      arriving.await(true, false);
      return !told.isEmpty();
    });
  }
}
