package dev.matriarch.multijvm.client;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.LostRows;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.WriteLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Writes to every node all the time, and checks the acknowledged rows at the end of a test. */
public final class WriteHistory implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration ROW_PAUSE = Duration.ofMillis(10);
  private static final Duration RETRY = Duration.ofMillis(30);

  private final WriteLog log;
  private final List<LostRows.Crash> crashes = new CopyOnWriteArrayList<>();
  private final List<RowWriter> writers = new ArrayList<>();
  private volatile long closedAt;

  private WriteHistory(WriteLog log) {
    this.log = log;
  }

  /** Creates the table on the leader and starts to write. */
  public static WriteHistory of(TestCluster cluster, JvmNode leader) {
    return of(cluster.nodes(), leader);
  }

  /** The nodes may belong to a cluster and its standby cluster. */
  public static WriteHistory of(List<JvmNode> nodes, JvmNode leader) {
    var history = new WriteHistory(WriteLog.create(leader.target()));
    for (var node : nodes) {
      var plan = new RowWriter.Plan(node.name(), TIMEOUT, ROW_PAUSE, RETRY);
      history.writers.add(RowWriter.inTurn(List.of(node.target()), plan, history.log));
    }
    return history;
  }

  /** All rows so far, in the order of their acknowledgment. */
  public List<AcknowledgedRow> rows() {
    return log.acknowledgements().all();
  }

  /** From now on the rows that {@code node} acknowledged last may be missing. */
  public void expectLossOf(JvmNode node) {
    crashes.add(new LostRows.Crash(node.name(), System.nanoTime()));
  }

  /** The first row of these nodes that was sent after a moment of {@link System#nanoTime}. */
  public Optional<AcknowledgedRow> firstSince(List<JvmNode> nodes, long moment) {
    var names = nodes.stream().map(JvmNode::name).toList();
    return log.firstSince(moment, it -> it.begun() > moment && names.contains(it.node()));
  }

  /** The first row of a connection that was opened after another one. */
  public Optional<AcknowledgedRow> firstOfLaterSession(long session) {
    return log.acknowledgements().first(it -> it.session() > session);
  }

  public Optional<AcknowledgedRow> lastOf(JvmNode node) {
    return log.acknowledgements().lastOf(node.name());
  }

  /** The longest time without an acknowledgment since a moment. */
  public Duration longestGapSince(long moment) {
    return log.acknowledgements()
        .longestGapWithin(moment, closedAt > 0 ? closedAt : System.nanoTime());
  }

  /** Evidence of split brain, one sentence each. */
  public List<String> twoWriters() {
    return log.acknowledgements().twoWriters();
  }

  /** Losses on {@code leader} that {@link #expectLossOf} does not allow, one sentence each. */
  public List<String> unexplainedLosses(JvmNode leader) {
    return log.lostOn(leader.target()).judge(crashes, NodeFile.LAG_MAX).faults();
  }

  @Override
  public void close() {
    if (closedAt == 0) {
      closedAt = System.nanoTime();
    }
    writers.forEach(RowWriter::close);
  }
}
