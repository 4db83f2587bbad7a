package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks all register reads: the value must come from a write that did not definitely fail, and a
 * server must not return an older value after it has acknowledged a newer one.
 *
 * <p>A plain, unconfirmed read may be stale on a partitioned primary. {@link DurableReadCheck}
 * checks that its value survives.
 */
final class PlainReadCheck {
  /** Identifies a write. Each value is written only once. */
  private record Written(int register, long value) {}

  private final Evidence evidence;
  private final Map<Written, Operation> writers = new HashMap<>();
  private final Map<Integer, List<Operation>> acknowledged = new HashMap<>();
  private final List<Violation> violations = new ArrayList<>();

  private PlainReadCheck(Evidence evidence) {
    this.evidence = evidence;
  }

  static List<Violation> of(Evidence evidence) {
    var check = new PlainReadCheck(evidence);
    evidence.operations().forEach(check::learn);
    evidence.operations().forEach(check::look);
    check.lookAtEnds();
    return check.violations;
  }

  private void learn(Operation operation) {
    switch (operation.kind()) {
      case Kind.RegisterWrite(var register, var value) -> learn(operation, register, value);
      case Kind.RegisterCas(var register, _, var value) -> learn(operation, register, value);
      case Kind.RegisterRead _,
          Kind.Insert _,
          Kind.Increment _,
          Kind.Transfer _,
          Kind.ListAppend _,
          Kind.Balances _,
          Kind.ReplicaRead _ -> {
        // It writes no register.
      }
    }
  }

  private void learn(Operation operation, int register, long value) {
    writers.put(new Written(register, value), operation);
    if (hasWritten(operation, value)) {
      acknowledged.computeIfAbsent(register, _ -> new ArrayList<>()).add(operation);
    }
  }

  private static boolean hasWritten(Operation operation, long value) {
    return switch (operation.outcome()) {
      case Outcome.Ok(Value.Held(var held, _)) -> held == value;
      case Outcome.Ok _ -> true;
      case Outcome.Failed _, Outcome.Unknown _ -> false;
    };
  }

  private void look(Operation operation) {
    if (!(operation.outcome() instanceof Outcome.Ok(Value.Held(var held, _)))) {
      return;
    }
    switch (operation.kind()) {
      case Kind.RegisterRead(var register, var confirmed) -> {
        checkSource(register, held, evidence.text().of(operation));
        if (!confirmed) {
          checkStaleness(operation, register, held);
        }
      }
      case Kind.RegisterCas(var register, _, _) ->
          checkSource(register, held, evidence.text().of(operation));
      case Kind.RegisterWrite _,
          Kind.Insert _,
          Kind.Increment _,
          Kind.Transfer _,
          Kind.ListAppend _,
          Kind.Balances _,
          Kind.ReplicaRead _ -> {
        // It reads no register.
      }
    }
  }

  private void lookAtEnds() {
    for (var end : evidence.ends()) {
      end.registers()
          .forEach((register, value) ->
              checkSource(
                  register,
                  value,
                  "register %d on %s is %d at the end".formatted(register, end.node(), value)));
    }
  }

  private void checkSource(int register, long held, String what) {
    var writer = writers.get(new Written(register, held));
    if (held != 0 && writer == null) {
      violations.add(new Violation(Rule.NOTHING_INVENTED, what + ", which nobody has written"));
    } else if (writer != null && writer.outcome() instanceof Outcome.Failed) {
      violations.add(
          new Violation(
              Rule.FAILED_IS_ABSENT,
              "%s%nwhich is of%n  %s".formatted(what, evidence.text().of(writer))));
    }
  }

  /** Reports a stale read: its value was overwritten on the same timeline before the read began. */
  private void checkStaleness(Operation read, int register, long held) {
    var writer = writers.get(new Written(register, held));
    if (writer != null && !hasWritten(writer, held)) {
      return; // It may have taken effect at any time.
    }
    var written = writer == null ? Long.MIN_VALUE : writer.completed();
    acknowledged.getOrDefault(register, List.of()).stream()
        .filter(it -> it.invoked() > written && it.completed() < read.invoked())
        .filter(it -> it.timeline() == read.timeline())
        .findFirst()
        .ifPresent(it ->
            violations.add(
                new Violation(
                    Rule.REGISTERS_LINEARIZABLE,
                    "%s%nalthough before%n  %s"
                        .formatted(evidence.text().of(read), evidence.text().of(it)))));
  }
}
