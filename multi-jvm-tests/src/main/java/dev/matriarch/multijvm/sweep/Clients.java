package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.Worker;
import dev.matriarch.testkit.WriteLog;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** The clients of one case, and the rows that were acknowledged to them. */
final class Clients implements AutoCloseable {
  private static final AtomicInteger TABLES = new AtomicInteger();
  private static final int ROWS_PER_MB = 10;
  private static final long SEGMENT_BYTES = 16 << 20;
  private static final Duration RETRY = Duration.ofMillis(200);
  private static final RowWriter.Plan WRITER =
      new RowWriter.Plan("rows", Duration.ofSeconds(3), Duration.ofMillis(20), RETRY);

  /** The slot of a dead member retains all WAL, so the load has a limit: about 100 MB. */
  private static final int LARGE_WRITES = 10;

  private static final String BULK =
      """
      INSERT INTO bulk SELECT repeat('x', 100) FROM generate_series(1, 60000) n
      WHERE CASE WHEN n % 1000 = 0 THEN pg_sleep(0.02) IS NOT NULL ELSE true END
      """;

  private static final String SUBTRANSACTIONS =
      "BEGIN;" + "SAVEPOINT s; INSERT INTO bulk VALUES ('');".repeat(100);
  private static final String HUGE = message(9 << 20);

  private final TestCluster cluster;
  private final Case plan;
  private final JvmNode primary;
  private final String table;
  private final WriteLog rows;
  private final List<Runnable> ends = new ArrayList<>();
  private Optional<Worker> largeWrites = Optional.empty();
  private Optional<RowWriter> writer = Optional.empty();

  /** Creates empty tables, and begins a new WAL segment. */
  Clients(TestCluster cluster, Case plan, JvmNode primary) {
    this.cluster = cluster;
    this.plan = plan;
    this.primary = primary;
    // A member that is behind must not show the rows of an earlier case.
    table = "trial_" + TABLES.incrementAndGet();
    rows = WriteLog.create(patient(primary), table, _ -> {});
    execute(primary, "DROP TABLE IF EXISTS bulk; CREATE TABLE bulk (filler text)");
    if (plan.has(Condition.CHECKPOINT)) {
      checkpoint(primary);
    }
    execute(primary, "SELECT pg_switch_wal()");
  }

  WriteLog rows() {
    return rows;
  }

  String table() {
    return table;
  }

  private static String message(int bytes) {
    return "SELECT pg_logical_emit_message(false, 'sweep', repeat('x', %d))".formatted(bytes);
  }

  /** Spreads acknowledged rows over the segment, so that the loss of any part of it shows. */
  void fillSegment() {
    commit(plan.fillMb());
    awaitStandbys("flush_lsn >= '%s'".formatted(flushed(primary)));
  }

  /** Writes this much WAL on the first primary, with acknowledged rows throughout. */
  void commit(int megabytes) {
    try (var link = patient(primary).connect()) {
      for (var row = 0; row < megabytes * ROWS_PER_MB; row++) {
        link.ask(message((1 << 20) / ROWS_PER_MB));
        rows.write(link, "fill");
      }
    } catch (SQLException e) {
      throw failed(primary, e);
    }
  }

  /**
   * Ends segments of the first primary, with an acknowledged row in each, and returns their names.
   */
  List<String> completeSegments(int count) {
    var names = new ArrayList<String>();
    try (var link = patient(primary).connect()) {
      while (names.size() < count) {
        rows.write(link, "fill");
        names.add(link.ask("SELECT pg_walfile_name(pg_switch_wal() - 1)"));
      }
      // The standbys complete a segment when the next one begins.
      rows.write(link, "fill");
    } catch (SQLException e) {
      throw failed(primary, e);
    }
    awaitStandbys("flush_lsn >= '%s'".formatted(flushed(primary)));
    return names;
  }

  /** Returns when the load is under way. */
  void beforeProcedure() {
    switch (plan.load()) {
      case IDLE -> {}
      case COMMITS -> startCommits();
      case BULK, HUGE_RECORDS -> {
        var progress =
            "SELECT 1 WHERE pg_current_wal_flush_lsn() - '%s' > %d"
                .formatted(flushed(primary), (12 + plan.fillMb()) << 20);
        startLargeWrites();
        Await.until("the load", TestCluster.TIMEOUT, () -> primary.tryQuery(progress).isPresent());
      }
      case SUBTRANSACTIONS -> overflowSnapshot();
      case SPLIT_RECORD -> splitRecord();
    }
  }

  /** Commits begin only now, because each one flushes the WAL up to the end of a record. */
  void duringProcedure() {
    if (plan.load() == Load.SPLIT_RECORD) {
      startLargeWrites();
    }
    if (plan.load() != Load.IDLE) {
      startCommits();
    }
  }

  /** Only small rows are written from now on. */
  void afterStrike() {
    largeWrites.ifPresent(Worker::close);
    startCommits();
  }

  private void startCommits() {
    if (writer.isEmpty()) {
      var targets = cluster.dataNodes().stream().map(cluster::fromClients).toList();
      writer = Optional.of(RowWriter.searching(targets, WRITER, rows));
    }
  }

  private void startLargeWrites() {
    largeWrites = Optional.of(new Worker("large-writes", this::writeLarge));
    largeWrites.get().start();
  }

  private void writeLarge(Worker self) {
    var left = LARGE_WRITES;
    for (var turn = cluster.dataNodes().indexOf(primary); left > 0 && !self.isStopped(); turn++) {
      var node = cluster.dataNodes().get(turn % cluster.dataNodes().size());
      try (var link = cluster.fromClients(node).connect();
          var statement = link.connection().createStatement()) {
        self.uses(link);
        statement.execute("SET synchronous_commit = off");
        while (left > 0
            && !self.isStopped()
            && link.ask("SELECT pg_is_in_recovery()").equals("f")) {
          left--;
          statement.execute(plan.load() == Load.BULK ? BULK : HUGE + ", pg_sleep(1)");
        }
      } catch (SQLException down) {
        // The next member may be the primary.
      }
      Await.pause(RETRY);
    }
  }

  private void overflowSnapshot() {
    try {
      var link = patient(primary).connect();
      ends.add(link::abort);
      try (var statement = link.connection().createStatement()) {
        statement.execute(SUBTRANSACTIONS);
      }
    } catch (SQLException e) {
      throw failed(primary, e);
    }
    // A snapshot omits the transactions after the last completed one.
    execute(primary, "INSERT INTO bulk VALUES ('')");
    checkpoint(primary);
  }

  /** Without the WAL writer, only the completed segment is flushed and sent. */
  private void splitRecord() {
    var walWriter =
        primary
            .query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'")
            .getFirst();
    var pid = Long.parseLong(walWriter);
    var boundary =
        primary
            .query(
                "SELECT ceil((pg_current_wal_insert_lsn() - '0/0') / %1$d) * %1$d"
                    .formatted(SEGMENT_BYTES))
            .getFirst();
    OsProcess.signal("STOP", pid);
    execute(primary, HUGE);
    // A WAL sender is not woken by a flush that only makes room in the WAL buffers.
    execute(primary, "SELECT pg_reload_conf()");
    awaitStandbys("flush_lsn - '0/0' >= " + boundary);
  }

  /** On the leader, and then on its running standbys. */
  void checkpoint(JvmNode leader) {
    execute(leader, "CHECKPOINT");
    var replayed = "SELECT 1 WHERE pg_last_wal_replay_lsn() >= '%s'".formatted(flushed(leader));
    for (var standby : runningStandbys(leader)) {
      Await.until(
          "replay on " + standby,
          TestCluster.TIMEOUT,
          () -> standby.tryQuery(replayed).isPresent());
      execute(standby, "CHECKPOINT");
    }
  }

  private List<JvmNode> runningStandbys(JvmNode leader) {
    return cluster.others(leader).stream()
        .filter(it -> !it.isWitness() && it.isAgentAlive())
        .toList();
  }

  private static String flushed(JvmNode leader) {
    return leader.query("SELECT pg_current_wal_flush_lsn()").getFirst();
  }

  private void awaitStandbys(String condition) {
    var running = runningStandbys(primary).size();
    var query =
        "SELECT 1 FROM pg_stat_replication WHERE %s HAVING count(*) >= %d"
            .formatted(condition, running);
    Await.until(
        "standbys with " + condition,
        TestCluster.TIMEOUT,
        () -> primary.tryQuery(query).isPresent());
  }

  private Target patient(JvmNode node) {
    return () -> {
      var link = cluster.fromClients(node).connect();
      link.setTimeout(TestCluster.TIMEOUT);
      return link;
    };
  }

  private void execute(JvmNode node, String sql) {
    try (var link = patient(node).connect();
        var statement = link.connection().createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw failed(node, e);
    }
  }

  private static IllegalStateException failed(JvmNode node, SQLException cause) {
    return new IllegalStateException(
        "could not prepare the load on %s: %s".formatted(node, cause.getMessage()), cause);
  }

  /** A standby that has started accepts no connections while an overflowed transaction is open. */
  void endTransactions() {
    ends.forEach(Runnable::run);
  }

  /** No row is acknowledged after this returns. */
  void stop() {
    largeWrites.ifPresent(Worker::close);
    writer.ifPresent(RowWriter::close);
    endTransactions();
  }

  @Override
  public void close() {
    stop();
  }
}
