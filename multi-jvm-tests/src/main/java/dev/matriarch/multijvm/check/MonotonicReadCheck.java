package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * Checks monotonic reads: the counter never decreases on one node, on any connection.
 *
 * <p>This applies between two starts or crash recoveries of a server, in every mode and across
 * promotions and timeline switches, because a running server only adds WAL. After a restart the
 * counter may be lower. A rewind or reinitialization can discard commits, in asynchronous mode or
 * if they were never acknowledged. A restarted replica may also accept readers before it has
 * replayed everything again. A primary that restarts on the same timeline recovers all its WAL
 * first, so its reads are also compared across restarts.
 */
final class MonotonicReadCheck {
  private MonotonicReadCheck() {}

  /**
   * A group of comparable reads: those of one server start ({@code timeline} is 0), or of a primary
   * on one timeline ({@code life} is 0).
   */
  private record Server(String node, long life, int timeline) {}

  static List<Violation> of(Evidence evidence) {
    var reads =
        new TreeMap<Server, List<Operation>>(
            Comparator.comparing(Server::node)
                .thenComparingLong(Server::life)
                .thenComparingInt(Server::timeline));
    for (var operation : evidence.operations()) {
      if (operation.outcome()
          instanceof Outcome.Ok(Value.Seen(_, var life, var timeline, var recovering))) {
        var server = new Server(operation.node(), life, 0);
        reads.computeIfAbsent(server, _ -> new ArrayList<>()).add(operation);
        if (!recovering) {
          var primary = new Server(operation.node(), 0, timeline);
          reads.computeIfAbsent(primary, _ -> new ArrayList<>()).add(operation);
        }
      }
    }
    return reads.values().stream()
        .flatMap(it -> CounterCheck.backward(it, MonotonicReadCheck::count).stream())
        .distinct()
        .map(it ->
            new Violation(
                Rule.READS_ADVANCE,
                "the counter went back on %s:%s"
                    .formatted(
                        it.getKey().node(),
                        evidence.text().of(List.of(it.getKey(), it.getValue())))))
        .toList();
  }

  private static long count(Operation read) {
    return read.value().orElse(null) instanceof Value.Seen(var count, _, _, _) ? count : 0;
  }
}
