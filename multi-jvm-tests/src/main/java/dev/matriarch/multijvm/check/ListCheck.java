package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that the transactions on lists are strictly serializable, also across failovers. Lists
 * only grow, so the final state gives the order of each list's writes, and every read must be a
 * prefix of it. If a failover may lose commits, only those of the last timeline must be there.
 */
final class ListCheck {
  private final Evidence evidence;
  private final FinalState end;
  private final Map<Long, Operation> byElement = new LinkedHashMap<>();
  private final TransactionOrder order = new TransactionOrder();
  private final List<Violation> violations = new ArrayList<>();

  private ListCheck(Evidence evidence, FinalState end) {
    this.evidence = evidence;
    this.end = end;
  }

  static List<Violation> of(Evidence evidence) {
    return evidence.end().map(end -> new ListCheck(evidence, end).run()).orElse(List.of());
  }

  private List<Violation> run() {
    for (var operation : evidence.operations()) {
      if (operation.kind() instanceof Kind.ListAppend append) {
        byElement.put(append.element(), operation);
      }
    }
    end.lists().forEach(this::checkElements);
    byElement.values().forEach(this::checkTransaction);
    order
        .cycle(evidence.text())
        .ifPresent(it -> violations.add(new Violation(Rule.LISTS_SERIALIZABLE, it)));
    return violations;
  }

  private void checkElements(int list, List<Long> elements) {
    Optional<Operation> previous = Optional.empty();
    for (var element : elements) {
      var writer = byElement.get(element);
      if (writer == null || !appendsOf(writer).contains(list)) {
        violations.add(
            new Violation(Rule.NOTHING_INVENTED, "list %d contains %d".formatted(list, element)));
      } else if (Collections.frequency(elements, element) > 1) {
        report(Rule.LISTS_SERIALIZABLE, "a duplicated append to list " + list, writer);
      } else {
        previous.ifPresent(it -> order.add(it, writer, "wrote list %d before".formatted(list)));
        previous = Optional.of(writer);
      }
    }
  }

  private void checkTransaction(Operation operation) {
    var appends = appendsOf(operation);
    var element = ((Kind.ListAppend) operation.kind()).element();
    var applied = appends.stream().filter(it -> elements(it).contains(element)).count();
    if (applied == 0) {
      if (operation.isAcknowledgedWrite() && mustSurvive(operation)) {
        report(Rule.LISTS_SERIALIZABLE, "a lost append", operation);
      }
    } else if (operation.outcome() instanceof Outcome.Failed) {
      report(Rule.FAILED_IS_ABSENT, "an append of an aborted transaction", operation);
    } else if (applied < appends.size()) {
      report(Rule.LISTS_SERIALIZABLE, "only a part of a transaction is there", operation);
    } else {
      order.committed(operation);
      if (operation.value().orElse(null) instanceof Value.Lists(var read, _)) {
        read.forEach((list, seen) -> checkRead(operation, list, seen));
      }
    }
  }

  private boolean mustSurvive(Operation acknowledged) {
    return evidence.keepsAll()
        || acknowledged.timeline() >= end.timeline()
        || evidence.wasEverywhere(acknowledged);
  }

  private void checkRead(Operation reader, int list, List<Long> seen) {
    var all = elements(list);
    if (seen.size() > all.size() || !all.subList(0, seen.size()).equals(seen)) {
      report(
          Rule.LISTS_SERIALIZABLE,
          "list %d ends as %s, which does not begin with what was read".formatted(list, all),
          reader);
      return;
    }
    writerAt(all, seen.size() - 1)
        .ifPresent(it -> order.add(it, reader, "wrote list %d, which was read by".formatted(list)));
    // A transaction reads before it appends, so it may be the next writer itself.
    writerAt(all, seen.size())
        .filter(it -> !it.equals(reader))
        .ifPresent(it -> order.add(reader, it, "read list %d before the write of".formatted(list)));
  }

  private Optional<Operation> writerAt(List<Long> elements, int index) {
    return index < 0 || index >= elements.size()
        ? Optional.empty()
        : Optional.ofNullable(byElement.get(elements.get(index)));
  }

  private List<Long> elements(int list) {
    return end.lists().getOrDefault(list, List.of());
  }

  private static List<Integer> appendsOf(Operation operation) {
    return ((Kind.ListAppend) operation.kind()).appends();
  }

  private void report(Rule rule, String what, Operation operation) {
    violations.add(new Violation(rule, what + ":" + evidence.text().of(List.of(operation))));
  }
}
