package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.OperationText;
import dev.matriarch.multijvm.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jgrapht.Graph;
import org.jgrapht.alg.connectivity.KosarajuStrongConnectivityInspector;
import org.jgrapht.alg.shortestpath.BFSShortestPath;
import org.jgrapht.graph.DefaultDirectedGraph;

/**
 * Which transaction must precede which in a serial order. No such order exists if the dependencies
 * have a cycle.
 */
final class TransactionOrder {
  private record Dependency(Operation first, Operation second) {}

  private final Graph<Operation, Dependency> graph = new DefaultDirectedGraph<>(Dependency.class);
  private final Map<Dependency, String> reasons = new HashMap<>();
  private final List<Operation> committed = new ArrayList<>();

  /** Adds a dependency. The reason is a phrase that stands between the two transactions. */
  void add(Operation first, Operation second, String reason) {
    var dependency = new Dependency(first, second);
    graph.addVertex(first);
    graph.addVertex(second);
    graph.addEdge(first, second, dependency);
    reasons.putIfAbsent(dependency, reason);
  }

  /** Adds a transaction that took effect, whether or not its client was told so. */
  void committed(Operation transaction) {
    committed.add(transaction);
  }

  /** Describes a short cycle, if there is any. */
  Optional<String> cycle(OperationText text) {
    addRealTime();
    return new KosarajuStrongConnectivityInspector<>(graph)
        .getStronglyConnectedComponents().stream()
            .filter(it -> !it.edgeSet().isEmpty())
            .findFirst()
            .map(it -> describe(it, text));
  }

  /**
   * A transaction follows all that were acknowledged before it began. Those that had ended before
   * another of them began need no edge, because they precede that one.
   */
  private void addRealTime() {
    var acknowledged = new TreeMap<Long, List<Operation>>();
    committed.stream()
        .filter(Operation::isAcknowledgedWrite)
        .forEach(
            it -> acknowledged.computeIfAbsent(it.completed(), _ -> new ArrayList<>()).add(it));
    for (var later : committed) {
      var latestBegin = Long.MIN_VALUE;
      for (var ended : acknowledged.headMap(later.invoked(), false).descendingMap().entrySet()) {
        if (ended.getKey() < latestBegin) {
          break;
        }
        for (var earlier : ended.getValue()) {
          add(earlier, later, "was acknowledged before the begin of");
          latestBegin = Math.max(latestBegin, earlier.invoked());
        }
      }
    }
  }

  private String describe(Graph<Operation, Dependency> component, OperationText text) {
    // Most dependencies point forward in time. Start with the one that points back the furthest.
    var back =
        component.edgeSet().stream()
            .max(Comparator.comparingLong(it -> it.first().invoked() - it.second().invoked()))
            .orElseThrow();
    var cycle = new ArrayList<>(List.of(back));
    cycle.addAll(
        BFSShortestPath.findPathBetween(component, back.second(), back.first()).getEdgeList());
    var lines = new StringBuilder("a dependency cycle:");
    for (var it : cycle) {
      lines.append("%n  %s%n    %s".formatted(text.of(it.first()), reasons.get(it)));
    }
    return lines.append(" the first").toString();
  }
}
