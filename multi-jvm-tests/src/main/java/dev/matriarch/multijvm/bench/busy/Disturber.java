package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Pgbench;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.Injector;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Applies disturbances to one primary. Each is over, and undone, when the call returns. */
final class Disturber implements AutoCloseable {
  private static final long MEGABYTE = 1 << 20;
  private static final String QUERY_CANCELED = "57014";
  private static final String OF_PGBENCH =
      "FROM pg_stat_activity WHERE application_name = 'pgbench'";

  private final BusyCluster cluster;
  private final TestCluster hosts;
  private final JvmNode primary;
  private final Size size;
  private final Duration time;

  /** Opened beforehand, because a login can take longer than the load lasts. */
  private final Connection control;

  /**
   * Connects to the primary.
   *
   * @param time how long a load lasts
   */
  Disturber(BusyCluster cluster, JvmNode primary, Size size, Duration time) throws SQLException {
    this.cluster = cluster;
    this.hosts = cluster.hosts();
    this.primary = primary;
    this.size = size;
    this.time = time;
    control = primary.place().connect(Optional.of(hosts.network().clients()));
    control.setNetworkTimeout(Runnable::run, Math.toIntExact(time.plusMinutes(2).toMillis()));
  }

  void apply(Disturbance disturbance) throws SQLException {
    switch (disturbance) {
      case BULK_LOAD -> bulkLoad();
      case WRITERS -> sessions(size.writers(), "-j", "2");
      case LOGINS -> logins();
      case BULK_UPDATE -> bulkUpdate();
      case COMPUTE -> compute();
      case AGENT_RESTART -> {
        cluster.killAgent(primary);
        Await.pause(Duration.ofSeconds(1));
        cluster.startAgent(primary);
      }
      case HOST_AWAY_1S -> interrupt(FaultKind.SHORT_ISOLATION, Duration.ofSeconds(1));
      case HOST_AWAY_1500MS -> interrupt(FaultKind.SHORT_ISOLATION, Duration.ofMillis(1500));
      case NETWORK_OUTAGE -> interrupt(FaultKind.SHORT_NETWORK_OUTAGE, Duration.ofSeconds(3));
      case MEMORY_PRESSURE -> memoryPressure();
      case DISK_SATURATED -> saturatedDisk();
    }
  }

  /** Loads into a schema of its own, so that an interrupted load leaves the other tables intact. */
  private void bulkLoad() throws SQLException {
    execute("CREATE SCHEMA IF NOT EXISTS bulk");
    try (var load = Pgbench.start(hosts, primary, "bulk", "-i", "-q", "-s", "" + size.scale())) {
      load.runFor(time);
    } finally {
      endSessions();
    }
    execute("DROP SCHEMA bulk CASCADE");
  }

  private void logins() throws SQLException {
    var clients = "" + size.logins();
    try (var load =
        Pgbench.start(
            hosts, primary, "public", "-n", "-S", "-C", "-c", clients, "-j", clients, "-T3600")) {
      load.runFor(time);
    } finally {
      endSessions();
    }
  }

  private void bulkUpdate() throws SQLException {
    execute("SET statement_timeout = " + time.toMillis());
    try {
      execute(
          "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid <= " + size.updatedRows());
    } catch (SQLException e) {
      if (!QUERY_CANCELED.equals(e.getSQLState())) {
        throw e;
      }
    }
    execute("RESET statement_timeout");
    execute("CHECKPOINT");
  }

  /** The standbys and the clients get the CPU first, as they would on machines of their own. */
  private void compute() throws SQLException {
    var script = hosts.folder().resolve("compute.sql");
    UncheckedFiles.write(script, "SELECT count(*) FROM (SELECT generate_series(1, 1e12::int8)) s;");
    try (var others = removedAtTheEnd(ControlGroup.withCpuPriority())) {
      hosts.others(primary).forEach(it -> others.add(hosts.processes(it)));
      others.add(hosts.network().clientProcesses());
      others.add(ProcessHandle.current().pid());
      sessions(size.computers(), "-f", script.toString());
    }
  }

  /** The time starts when all sessions are open. */
  private void sessions(int count, String... options) throws SQLException {
    var words = Stream.concat(Stream.of("-n", "-c", "" + count, "-T3600"), Stream.of(options));
    try (var load = Pgbench.start(hosts, primary, "public", words.toArray(String[]::new))) {
      Await.until(
          count + " sessions of pgbench",
          TestCluster.TIMEOUT,
          () -> !load.runFor(Duration.ZERO) && countSessions() >= count);
      load.runFor(time);
    } finally {
      endSessions();
    }
  }

  /** A backend does not notice that its client is gone while it computes. */
  private void endSessions() throws SQLException {
    execute("SELECT pg_terminate_backend(pid) " + OF_PGBENCH);
    Await.until("the end of pgbench's sessions", TestCluster.TIMEOUT, () -> countSessions() == 0);
  }

  private int countSessions() {
    try (var statement = control.createStatement();
        var rows = statement.executeQuery("SELECT count(*) " + OF_PGBENCH)) {
      return rows.next() ? rows.getInt(1) : 0;
    } catch (SQLException e) {
      throw new IllegalStateException("could not count sessions: " + e.getMessage(), e);
    }
  }

  private void execute(String sql) throws SQLException {
    try (var statement = control.createStatement()) {
      statement.execute(sql);
    }
  }

  private void interrupt(FaultKind kind, Duration away) {
    if (Injector.of(hosts).inject(kind, primary) instanceof FaultOutcome.Done done) {
      Await.pause(away);
      done.heal().run();
    }
  }

  /**
   * Two readers hold half of the memory and fill the rest with page cache, so that every allocation
   * on the host has to reclaim first. Their file is sparse: the disk is not involved.
   */
  private void memoryPressure() {
    OsProcess.require(List.of("truncate", "-s", "1T", "" + hosts.folder().resolve("sparse")));
    var read = List.of("dd", "if=sparse", "of=/dev/null", "bs=64M");
    compete(ControlGroup.withMemory(256 * MEGABYTE), List.of(read, read));
  }

  /** Eight writers keep the queue of a slow disk full, so that every write waits for them. */
  private void saturatedDisk() {
    compete(
        ControlGroup.withWriteRate(primary.folder(), 16 * MEGABYTE),
        IntStream.range(0, 8)
            .mapToObj(it ->
                List.of("dd", "if=/dev/zero", "of=fill" + it, "bs=1M", "count=2K", "oflag=direct"))
            .toList());
  }

  /** Runs the commands under one limit with all processes of the primary's host. */
  private void compete(ControlGroup limit, List<List<String>> commands) {
    var loads = new ArrayList<ChildProcess>();
    try (var group = removedAtTheEnd(limit)) {
      group.add(hosts.processes(primary));
      try {
        for (var command : commands) {
          var words = Stream.concat(group.launcher().stream(), command.stream()).toList();
          loads.add(
              new Launch(words).from(hosts.folder()).start(hosts.folder().resolve("load.log")));
        }
        Await.pause(time);
        loads.forEach(it -> it.runFor(Duration.ZERO));
      } finally {
        loads.forEach(ChildProcess::close);
      }
    }
  }

  /** Also removes the cgroup when the program is interrupted. */
  private ControlGroup removedAtTheEnd(ControlGroup group) {
    hosts.whenItEnds(() -> {}, group::close);
    return group;
  }

  @Override
  public void close() throws SQLException {
    control.close();
  }
}
