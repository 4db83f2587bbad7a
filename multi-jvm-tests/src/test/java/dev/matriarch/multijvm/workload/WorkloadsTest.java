package dev.matriarch.multijvm.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.check.Checks;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.os.Await;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two nodes are enough to show that each client does its work, before and after a crash. */
@Tag("chaos")
class WorkloadsTest {
  private static final ClusterSettings SMALL =
      ClusterSettings.defaults()
          .with("synchronous_mode", "false")
          .with("ttl", "5")
          .with("loop_wait", "1")
          .with("postgresql.parameters.max_prepared_transactions", "10")
          .with("postgresql.parameters.shared_buffers", "16MB");

  /**
   * Whether every kind of operation has succeeded. Unconfirmed register reads go only to primaries.
   */
  private static boolean hasAll(List<Operation> all, JvmNode leader, JvmNode replica, long since) {
    var operations =
        all.stream()
            .filter(it -> it.invoked() > since && it.outcome() instanceof Outcome.Ok)
            .toList();
    var done = operations.stream().map(Operation::kind).collect(Collectors.toSet());
    return done.stream()
            .map(Object::getClass)
            .collect(Collectors.toSet())
            .containsAll(Set.of(Kind.class.getPermittedSubclasses()))
        && done.stream().anyMatch(isRead(true))
        && done.stream().anyMatch(isRead(false))
        && Stream.of("canceler-", "procedure-", "two-phase-", "retrier-")
            .allMatch(it -> hasReached(operations, it + leader, leader))
        && hasReached(operations, "routed-writer", leader)
        && hasReached(operations, "routed-reader", replica);
  }

  private static boolean hasReached(List<Operation> operations, String client, JvmNode node) {
    return operations.stream()
        .anyMatch(it -> it.client().equals(client) && it.node().equals(node.name()));
  }

  private static Predicate<Kind> isRead(boolean wanted) {
    return it -> it instanceof Kind.RegisterRead(_, var confirmed) && confirmed == wanted;
  }

  @Test
  void everyClientWorksBeforeAndAfterACrashAndItsHistoryIsValid() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    try (var cluster = TestCluster.onVirtualNetwork("workloads", 2, SMALL)) {
      cluster.startAll();
      cluster.await("a leader", TestCluster.TIMEOUT, () -> cluster.isHealthy(cluster.nodes()));
      var leader = cluster.leader();
      var replica = cluster.others(leader).getFirst();
      var history = new History();
      List<FinalState> ends;
      try (var workloads = Workloads.start(cluster, 5, history)) {
        awaitAll(history, leader, replica, 0);
        leader.killPostmaster();
        awaitAll(history, leader, replica, System.nanoTime());
        ends = workloads.readAll(cluster.leader(), TestCluster.TIMEOUT);
      }
      assertThat(Checks.run(history, ends, Mode.OFF)).isEmpty();
      assertThat(withoutTheLast(history, ends)).isNotEmpty();
      assertOneAtATime(history.snapshot());
      assertThat(clients(history)).hasSize(29);
    }
  }

  private static void awaitAll(History history, JvmNode leader, JvmNode replica, long since) {
    Await.until(
        "operations of all kinds",
        TestCluster.TIMEOUT,
        () -> hasAll(history.snapshot(), leader, replica, since),
        () -> clients(history).toString());
  }

  /** Removes one row from the final state, to show that the checks detect its loss. */
  private static List<?> withoutTheLast(History history, List<FinalState> ends) {
    var end = ends.getFirst();
    var kept =
        history.snapshot().stream()
            .filter(it -> !(it.kind() instanceof Kind.Insert(var key) && key == end.keys().last()))
            .toList();
    return Checks.run(History.of(kept), ends, Mode.OFF);
  }

  private static Set<String> clients(History history) {
    return history.snapshot().stream().map(Operation::client).collect(Collectors.toSet());
  }

  private static void assertOneAtATime(List<Operation> operations) {
    var free = new TreeMap<String, Long>();
    assertThat(operations)
        .allSatisfy(it -> {
          assertThat(it.invoked()).isGreaterThan(free.getOrDefault(it.client(), 0L));
          free.put(it.client(), it.completed());
        });
  }
}
