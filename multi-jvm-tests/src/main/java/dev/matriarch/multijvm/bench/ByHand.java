package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Bench;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Measures the shortest possible write outage on this machine, as a baseline. The agents are
 * killed, everything is prepared in advance, and only PostgreSQL's own work is timed. There is no
 * election and no safety check, so no HA system can be faster. The cluster is unusable afterwards.
 */
final class ByHand {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final TestCluster cluster;
  private final Bench bench;
  private final Map<String, Double> phases = new LinkedHashMap<>();

  ByHand(TestCluster cluster, Bench bench) {
    this.cluster = cluster;
    this.bench = bench;
  }

  /**
   * Kills the agents and returns the steps to measure: a switchover, or a crash and restart if the
   * successor is the primary itself.
   */
  Runnable prepare(JvmNode primary, JvmNode successor) {
    var postmaster = primary.guarded().orElseThrow().postmaster();
    cluster.nodes().forEach(JvmNode::killAgent);
    return successor.equals(primary)
        ? restart(primary, postmaster)
        : switchOver(primary, postmaster, successor);
  }

  Map<String, Double> phases() {
    return phases;
  }

  private Runnable switchOver(JvmNode primary, long postmaster, JvmNode successor) {
    cluster.nodes().forEach(it -> it.signalGuardian("KILL"));
    follow(
        successor, cluster.others(primary).stream().filter(it -> !it.equals(successor)).toList());
    primary.execute("CHECKPOINT");
    // The standby must not be sleeping between reconnection attempts when it is promoted.
    set(successor, "wal_retrieve_retry_interval", "10ms");
    return () -> {
      try (var connection = successor.connect();
          var statement = connection.createStatement()) {
        var began = System.nanoTime();
        OsProcess.signal("INT", postmaster);
        // A primary that shuts down disconnects a standby once it has received all WAL.
        while (isStreaming(statement)) {
          LockSupport.parkNanos(POLL_NANOS);
        }
        phases.put("took_stopped", (System.nanoTime() - began) / 1e6);
        statement.execute("SELECT pg_promote(false)");
      } catch (SQLException e) {
        throw new IllegalStateException("cannot promote " + successor, e);
      }
    };
  }

  private static boolean isStreaming(Statement standby) throws SQLException {
    try (var row =
        standby.executeQuery("SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'")) {
      return row.next();
    }
  }

  /**
   * Points the other standbys at the successor before its promotion, so that they can confirm its
   * first commits.
   */
  private void follow(JvmNode successor, List<JvmNode> others) {
    enableSynchronousCommit(successor);
    var place = successor.place().postgres().split(":", -1);
    for (var other : others) {
      // In a connection string, the last value of a keyword wins.
      var conninfo = other.query("SHOW primary_conninfo").getFirst();
      set(other, "primary_conninfo", "%s host=%s port=%s".formatted(conninfo, place[0], place[1]));
      set(other, "primary_slot_name", "");
    }
    cluster.await(
        "standbys of " + successor,
        TestCluster.TIMEOUT,
        () ->
            successor
                .query("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")
                .equals(List.of(Integer.toString(others.size()))));
  }

  /** In a synchronous mode, makes commits on the node wait for any one standby. */
  private void enableSynchronousCommit(JvmNode node) {
    set(node, "synchronous_standby_names", bench.mode().isSynchronous() ? "ANY 1 (*)" : "");
  }

  private static void set(JvmNode node, String name, String value) {
    node.execute("ALTER SYSTEM SET %s = '%s'".formatted(name, value.replace("'", "''")));
    node.execute("SELECT pg_reload_conf()");
  }

  /**
   * Returns the steps that kill PostgreSQL and restart it with the same command line. The standbys
   * retry as often as they do under an agent. The guardian stays alive to reap the postmaster,
   * because PostgreSQL does not start while the old one is a zombie.
   */
  private Runnable restart(JvmNode node, long postmaster) {
    enableSynchronousCommit(node);
    cluster.others(node).forEach(it -> set(it, "wal_retrieve_retry_interval", "100ms"));
    var command =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--"));
    command.addAll(List.of(read(postmaster, "cmdline").replaceFirst("\0$", "").split("\0", -1)));
    var launch = new Launch(command).inside(node.place().namespace());
    return () -> {
      var all = LongStream.concat(LongStream.of(postmaster), children(postmaster)).toArray();
      OsProcess.signal("KILL", all);
      while (Files.exists(process(postmaster)) || LongStream.of(all).anyMatch(OsProcess::isAlive)) {
        LockSupport.parkNanos(POLL_NANOS);
      }
      launch.start(cluster.logs().resolve("postgresql.log"));
    };
  }

  private static LongStream children(long pid) {
    return Stream.of(read(pid, "task/%d/children".formatted(pid)).strip().split(" ", -1))
        .mapToLong(Long::parseLong);
  }

  private static String read(long pid, String file) {
    return UncheckedFiles.read(process(pid).resolve(file));
  }

  private static Path process(long pid) {
    return Path.of("/proc", Long.toString(pid));
  }
}
