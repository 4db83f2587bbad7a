package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.check.evidence.OperationText;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Checks that the final rows are the acknowledged ones, plus possibly some whose outcome is
 * unknown.
 */
final class RowsCheck {
  private final Evidence evidence;
  private final Map<Long, List<Operation>> attempts;
  private final Map<Long, Operation> lastSuccesses = new HashMap<>();
  private final List<Violation> violations = new ArrayList<>();
  private final Set<Long> lost = new HashSet<>();

  private RowsCheck(Evidence evidence) {
    this.evidence = evidence;
    var inserts =
        evidence.operations().stream().filter(it -> it.kind() instanceof Kind.Insert).toList();
    attempts = inserts.stream().collect(Collectors.groupingBy(RowsCheck::key));
    inserts.stream()
        .filter(it -> it.value().isPresent())
        .forEach(it -> lastSuccesses.put(key(it), it));
  }

  /**
   * The result of the check.
   *
   * @param lost the number of acknowledged rows that are missing on any node
   */
  record Finding(List<Violation> violations, int lost) {}

  static Finding of(Evidence evidence) {
    var check = new RowsCheck(evidence);
    evidence.ends().forEach(check::look);
    return new Finding(check.violations, check.lost.size());
  }

  private void look(FinalState end) {
    var missing =
        lastSuccesses.values().stream()
            .filter(it -> !end.keys().contains(key(it)))
            .sorted(Comparator.comparingLong(Operation::completed))
            .toList();
    missing.forEach(it -> lost.add(key(it)));
    report(
        Rule.ACKNOWLEDGED_IS_KEPT,
        "acknowledged rows are missing on " + end.node(),
        (evidence.keepsAll() ? missing : unexplained(missing, end))
            .stream().filter(it -> !followsTermination(it)).toList());
    report(
        Rule.FAILED_IS_ABSENT,
        "rows that failed are on " + end.node(),
        end.keys().stream()
            .filter(attempts::containsKey)
            .map(attempts::get)
            .filter(all -> all.stream().allMatch(it -> it.outcome() instanceof Outcome.Failed))
            .map(List::getLast)
            .toList());
    var invented = end.keys().stream().filter(it -> !attempts.containsKey(it)).toList();
    if (!invented.isEmpty()) {
      violations.add(
          new Violation(
              Rule.NOTHING_INVENTED,
              "rows on %s that nobody has inserted: %s"
                  .formatted(end.node(), OperationText.few(invented))));
    }
  }

  /**
   * The missing rows that no failover explains: those on the last timeline, those that all members
   * had, and those that precede a surviving row on the same timeline, since a failover loses only
   * the tail of the WAL.
   *
   * <p>The size of that tail is not checked. {@code maximum_lag_on_failover} applies to the
   * positions that the voters knew, which this test cannot determine when faults overlap. The
   * simulator checks that limit.
   */
  private List<Operation> unexplained(List<Operation> missing, FinalState end) {
    var lastKept = new HashMap<Integer, Long>();
    for (var attempt : lastSuccesses.values()) {
      if (attempt.isAcknowledgedWrite() && end.keys().contains(key(attempt))) {
        lastKept.merge(attempt.timeline(), attempt.invoked(), Math::max);
      }
    }
    return missing.stream()
        .filter(it ->
            it.timeline() >= end.timeline()
                || evidence.wasEverywhere(it)
                || it.completed() < lastKept.getOrDefault(it.timeline(), Long.MIN_VALUE))
        .toList();
  }

  /**
   * Whether a retry has found the row after a fault terminated a session. Like {@code
   * pg_terminate_backend}, that shows a waiting commit which no standby has.
   */
  private boolean followsTermination(Operation success) {
    var begun = attempts.getOrDefault(key(success), List.of(success)).getFirst().invoked();
    return success.outcome() instanceof Outcome.Ok(Value.Found _)
        && evidence.terminationsSince(begun).anyMatch(it -> it < success.completed());
  }

  private static long key(Operation insert) {
    return ((Kind.Insert) insert.kind()).key();
  }

  private void report(Rule rule, String what, List<Operation> operations) {
    if (!operations.isEmpty()) {
      var byClient =
          operations.stream()
              .collect(
                  Collectors.groupingBy(Operation::client, TreeMap::new, Collectors.counting()));
      violations.add(
          new Violation(
              rule,
              "%d %s, by client %s:%s"
                  .formatted(operations.size(), what, byClient, evidence.text().of(operations))));
    }
  }
}
