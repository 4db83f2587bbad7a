package dev.matriarch.multijvm.client;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.testkit.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Polls the role of each node, with one thread per node.
 *
 * @param <R> what a probe reports
 */
public final class RoleWatch<R> implements AutoCloseable {
  /** Asks one node. It is used by one thread. */
  public interface Probe<R> extends AutoCloseable {
    R ask();

    @Override
    default void close() {}
  }

  /**
   * Consecutive equal answers of one node. Moments are of {@link System#nanoTime}.
   *
   * @param asked when the first question was sent
   * @param answered when the first answer arrived
   * @param lastAsked when the latest question was sent
   */
  public record Period<R>(String node, R role, long asked, long answered, long lastAsked) {
    /** Whether each node certainly had its role after the other had taken its own. */
    boolean overlaps(Period<R> other) {
      return answered < other.lastAsked && other.answered < lastAsked;
    }
  }

  private final Map<String, List<Period<R>>> periods = new HashMap<>();
  private final List<Worker> workers = new ArrayList<>();

  /**
   * Starts to poll.
   *
   * @param pause after an answer
   */
  public RoleWatch(
      List<JvmNode> nodes, Function<JvmNode, Probe<R>> probes, Function<R, Duration> pause) {
    for (var node : nodes) {
      workers.add(new Worker("roles-" + node, it -> poll(it, node, probes.apply(node), pause)));
    }
    workers.forEach(Worker::start);
  }

  private void poll(Worker worker, JvmNode node, Probe<R> probe, Function<R, Duration> pause) {
    try (probe) {
      while (!worker.isStopped()) {
        var asked = System.nanoTime();
        var role = probe.ask();
        add(new Period<>(node.name(), role, asked, System.nanoTime(), asked));
        LockSupport.parkNanos(pause.apply(role).toNanos());
      }
    }
  }

  private synchronized void add(Period<R> answer) {
    var own = periods.computeIfAbsent(answer.node(), _ -> new ArrayList<>());
    if (own.isEmpty() || !own.getLast().role().equals(answer.role())) {
      own.add(answer);
    } else {
      var open = own.removeLast();
      own.add(
          new Period<>(open.node(), open.role(), open.asked(), open.answered(), answer.asked()));
    }
  }

  /** The roles of a node so far, oldest first. */
  public synchronized List<Period<R>> of(String node) {
    return List.copyOf(periods.getOrDefault(node, List.of()));
  }

  /** All periods in which any node had this role. */
  public synchronized List<Period<R>> having(R role) {
    return periods.values().stream()
        .flatMap(List::stream)
        .filter(it -> it.role().equals(role))
        .toList();
  }

  /** Describes two nodes that had this role at the same time, if any did. */
  public Optional<String> twoHaving(R role) {
    var all = having(role);
    return all.stream()
        .flatMap(one ->
            all.stream()
                .filter(other -> !one.node().equals(other.node()) && one.overlaps(other))
                .map(other -> "%s and %s at the same time".formatted(one.node(), other.node())))
        .findFirst();
  }

  @Override
  public void close() {
    workers.forEach(Worker::stop);
    workers.forEach(Worker::close);
  }
}
