package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Figure;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.WriteLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The clients of a run: a probe that stays with each node, writers that try the nodes in turn, and
 * a client that searches all nodes for the primary.
 */
public final class Workload implements AutoCloseable {
  /** Longer than any run, so that only the server ends a probe's connection. */
  private static final Duration STAY = Duration.ofMinutes(10);

  private static final Duration MOVE = Duration.ofSeconds(1);

  /** A login takes CPU time from the cluster. */
  private static final Duration RETRY = Duration.ofMillis(50);

  private static final Duration PROBE_RETRY = Duration.ofMillis(100);
  private static final Duration PROBE_PAUSE = Duration.ofMillis(3);

  public static final RowWriter.Plan CLIENT =
      new RowWriter.Plan("client", Duration.ofMillis(200), Duration.ofMillis(10), RETRY);

  /**
   * How much is written.
   *
   * @param probe the pause of a probe after a row, and {@code writer} that of a writer
   */
  record Pace(int writers, Duration probe, Duration writer) {
    static final Pace LIGHT = new Pace(1, Duration.ofMillis(50), Duration.ofMillis(20));

    static Pace of(int writers) {
      return new Pace(writers, PROBE_PAUSE, Duration.ofMillis(5));
    }
  }

  private final WriteLog log;
  private final List<RowWriter> writers = new ArrayList<>();

  /** Creates the table on the leader and starts to write. */
  Workload(TestCluster cluster, JvmNode leader, Pace pace) {
    log = WriteLog.create(leader.target());
    for (var node : cluster.nodes()) {
      var plan = new RowWriter.Plan("probe-" + node, STAY, pace.probe(), PROBE_RETRY);
      writers.add(RowWriter.inTurn(List.of(cluster.fromClients(node)), plan, log));
    }
    var targets = cluster.nodes().stream().map(cluster::fromClients).toList();
    for (var number = 1; number <= pace.writers(); number++) {
      var rotated = new ArrayList<>(targets);
      Collections.rotate(rotated, number);
      var plan = new RowWriter.Plan("writer-" + number, MOVE, pace.writer(), RETRY);
      writers.add(RowWriter.inTurn(rotated, plan, log));
    }
    writers.add(RowWriter.searching(targets, CLIENT, log));
  }

  /** Adds a probe on the node's own host, which reaches the node even when that is cut off. */
  void addInside(JvmNode node) {
    var plan = new RowWriter.Plan("inside-" + node, STAY, PROBE_PAUSE, RETRY);
    writers.add(RowWriter.inTurn(List.of(node.target()), plan, log));
  }

  WriteLog log() {
    return log;
  }

  /** The names of the writers that try the nodes in turn. */
  List<String> moving() {
    return writers.stream().map(RowWriter::name).filter(it -> it.startsWith("writer-")).toList();
  }

  /** The names of the probes of a node. */
  List<String> stayingOn(JvmNode node) {
    return writers.stream().map(RowWriter::name).filter(it -> it.endsWith("-" + node)).toList();
  }

  /** Waits until every client that can write to the primary has done so. */
  void awaitRows(TestCluster cluster, JvmNode primary) {
    var since = System.nanoTime();
    var names =
        Stream.of(moving(), List.of(CLIENT.name()), stayingOn(primary))
            .flatMap(List::stream)
            .toList();
    cluster.await(
        "rows of all writers on " + primary,
        TestCluster.TIMEOUT,
        () ->
            names.stream()
                .allMatch(
                    name -> log.firstSince(since, it -> it.writer().equals(name)).isPresent()));
  }

  /** The longest time in which one of these clients got no acknowledgment, in milliseconds. */
  double longestGapOfOne(List<String> names, long from, long until) {
    var rows = log.acknowledgements();
    return names.stream()
        .mapToDouble(name ->
            rows.where(it -> it.writer().equals(name)).longestGap(from, until).toNanos() / 1e6)
        .max()
        .orElse(0);
  }

  /** The number of acknowledged rows, and of those that the leader does not have. */
  void countRows(JvmNode leader, Map<Figure, Double> figures) {
    var lost = log.lostOn(leader.target());
    figures.put(Figure.ROWS, (double) lost.rows().size());
    figures.put(Figure.LOST, (double) lost.keys().size());
  }

  /** No row is acknowledged after this returns. */
  void end() {
    writers.forEach(RowWriter::stop);
    writers.forEach(RowWriter::close);
  }

  @Override
  public void close() {
    end();
  }
}
