package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Value;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks that what a client has read on a synchronous primary survives a failover. Reads are exempt
 * only between a promotion or a terminated session and the next acknowledged write.
 */
final class DurableReadCheck {
  /** One run of a server as a primary. */
  private record Run(String node, int timeline, long life) {}

  /** The value of the counter or a register, as a client saw it. */
  private record Sighting(Operation operation, int item, long value) {}

  private static final int COUNTER = -1;

  private final Evidence evidence;
  private final List<Sighting> sightings = new ArrayList<>();
  private final Map<Run, LongSummaryStatistics> runs = new HashMap<>();
  private final Map<Map.Entry<Integer, Long>, Operation> writers = new HashMap<>();

  private DurableReadCheck(Evidence evidence) {
    this.evidence = evidence;
  }

  static List<Violation> of(Evidence evidence) {
    if (!evidence.promises().mode().isSynchronous()) {
      return List.of();
    }
    var check = new DurableReadCheck(evidence);
    evidence.operations().forEach(check::learn);
    return check.runs.entrySet().stream()
        .flatMap(it -> check.lastReads(it.getKey(), it.getValue()).stream())
        .flatMap(it -> check.undoing(it).stream())
        .toList();
  }

  private void learn(Operation operation) {
    var value = operation.value().orElse(null);
    switch (operation.kind()) {
      case Kind.RegisterWrite(var register, var written) ->
          writers.put(Map.entry(register, written), operation);
      case Kind.RegisterCas(var register, _, var written) ->
          writers.put(Map.entry(register, written), operation);
      case Kind.RegisterRead(var register, _) when value instanceof Value.Held(var held, _) ->
          sightings.add(new Sighting(operation, register, held));
      case Kind.Increment _ when value instanceof Value.Held(var count, _) ->
          sightings.add(new Sighting(operation, COUNTER, count - 1));
      case Kind.ReplicaRead _ when value instanceof Value.Seen seen && !seen.recovering() -> {
        sightings.add(new Sighting(operation, COUNTER, seen.count()));
        runs.computeIfAbsent(
                new Run(operation.node(), seen.timeline(), seen.life()),
                _ -> new LongSummaryStatistics())
            .accept(operation.invoked());
      }
      case Kind.RegisterRead _,
          Kind.Increment _,
          Kind.ReplicaRead _,
          Kind.Insert _,
          Kind.Transfer _,
          Kind.ListAppend _,
          Kind.Balances _ -> {
        // It shows no value on a primary.
      }
    }
  }

  /** The last read of each item that must survive. */
  private Collection<Sighting> lastReads(Run run, LongSummaryStatistics times) {
    Predicate<Operation> inRun =
        it ->
            it.node().equals(run.node())
                && it.timeline() == run.timeline()
                && it.invoked() >= times.getMin()
                && it.invoked() <= times.getMax();
    var confirmed =
        evidence.operations().stream()
            .filter(Operation::isAcknowledgedWrite)
            .filter(inRun)
            .mapToLong(Operation::invoked)
            .max();
    if (confirmed.isEmpty() && !isRestart(run, times)) {
      return List.of();
    }
    var until =
        evidence.terminationsSince(confirmed.orElse(times.getMin())).min().orElse(Long.MAX_VALUE);
    return sightings.stream()
        .filter(it -> inRun.test(it.operation()) && it.operation().completed() < until)
        .collect(Collectors.toMap(Sighting::item, it -> it, (_, later) -> later))
        .values();
  }

  private boolean isRestart(Run run, LongSummaryStatistics times) {
    return runs.entrySet().stream()
        .anyMatch(it ->
            it.getKey().timeline() == run.timeline() && it.getValue().getMin() < times.getMin());
  }

  private Optional<Violation> undoing(Sighting read) {
    return sightings.stream()
        .filter(it ->
            it.item() == read.item() && it.operation().timeline() > read.operation().timeline())
        .filter(it -> isOlder(it, read))
        .findFirst()
        .map(it ->
            new Violation(
                Rule.READ_IS_KEPT,
                "a failover has undone a value that was read:"
                    + evidence.text().of(List.of(read.operation(), it.operation()))));
  }

  private boolean isOlder(Sighting one, Sighting other) {
    if (one.item() == COUNTER) {
      return one.value() < other.value();
    }
    var earlier = writers.get(Map.entry(one.item(), one.value()));
    var later = writers.get(Map.entry(other.item(), other.value()));
    return later != null
        && (earlier == null
            || (earlier.isAcknowledgedWrite() && earlier.completed() < later.invoked()));
  }
}
