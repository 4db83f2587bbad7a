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
 * How long clients cannot write at the least on this machine, under the same load: agents and
 * guardians are dead, all that can be done before is done, and then PostgreSQL alone does its part.
 * Nobody is asked and nothing is checked, so no program that has to can be as quick. The cluster is
 * of no use afterwards.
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
        : handOver(primary, postmaster, successor);
  }

  Map<String, Double> phases() {
    return phases;
  }

  private Runnable handOver(JvmNode primary, long postmaster, JvmNode successor) {
    cluster.nodes().forEach(it -> it.signalGuardian("KILL"));
    follow(
        successor, cluster.others(primary).stream().filter(it -> !it.equals(successor)).toList());
    primary.execute("CHECKPOINT");
    // It must not rest between two looks for the old primary when the order comes.
    set(successor, "wal_retrieve_retry_interval", "10ms");
    return () -> {
      try (var connection = successor.connect();
          var statement = connection.createStatement()) {
        var began = System.nanoTime();
        OsProcess.signal("INT", postmaster);
        // A server that shuts down lets a standby go once that has all there is.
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

  /** The others stream from it before it is the primary, and commits on it will wait for one. */
  private void follow(JvmNode successor, List<JvmNode> others) {
    haveCommitsWait(successor);
    var place = successor.place().postgres().split(":", -1);
    for (var other : others) {
      // What a connection string says last counts.
      var conninfo = other.query("SHOW primary_conninfo").getFirst();
      set(other, "primary_conninfo", "%s host=%s port=%s".formatted(conninfo, place[0], place[1]));
      set(other, "primary_slot_name", "");
    }
    cluster.await(
        "standbys of " + successor,
        TestCluster.PATIENCE,
        () ->
            successor
                .query("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")
                .equals(List.of(Integer.toString(others.size()))));
  }

  /** Has commits there wait for the first standby that has them, if the mode has them wait. */
  private void haveCommitsWait(JvmNode node) {
    set(node, "synchronous_standby_names", bench.mode().isSynchronous() ? "ANY 1 (*)" : "");
  }

  private static void set(JvmNode node, String name, String value) {
    node.execute("ALTER SYSTEM SET %s = '%s'".formatted(name, value.replace("'", "''")));
    node.execute("SELECT pg_reload_conf()");
  }

  /**
   * By its own command line. Where commits wait for a standby, these look for the server as often
   * as they do for agents. The guardian, which goes with its postmaster, has to take in its end:
   * PostgreSQL does not start while there is a zombie of the one before.
   */
  private Runnable restart(JvmNode node, long postmaster) {
    haveCommitsWait(node);
    cluster.others(node).forEach(it -> set(it, "wal_retrieve_retry_interval", "100ms"));
    var command =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--"));
    command.addAll(List.of(read(postmaster, "cmdline").replaceFirst("\0$", "").split("\0", -1)));
    var launch = new Launch(command).inside(node.place().namespace());
    return () -> {
      var all = LongStream.concat(LongStream.of(postmaster), children(postmaster)).toArray();
      OsProcess.signal("KILL", all);
      while (Files.exists(process(postmaster)) || LongStream.of(all).anyMatch(OsProcess::lives)) {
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
