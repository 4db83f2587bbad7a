package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.check.evidence.OperationText;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.testkit.WritePeriod;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks for split brain: each timeline has one writer, and no write succeeds on an older timeline
 * after one was acknowledged on a newer one.
 */
final class OneWriterCheck {
  private OneWriterCheck() {}

  static List<Violation> of(Evidence evidence) {
    var violations = new ArrayList<Violation>();
    var periods = evidence.periods();
    for (var older : periods) {
      for (var newer : periods) {
        if (older.timeline() < newer.timeline()) {
          inOrder(older, newer, evidence.text(), violations);
        } else if (older.timeline() == newer.timeline()
            && older.node().compareTo(newer.node()) < 0) {
          violations.add(
              new Violation(
                  Rule.ONE_WRITER,
                  "%s and %s both wrote on timeline %d:%s"
                      .formatted(
                          older.node(),
                          newer.node(),
                          older.timeline(),
                          evidence.text().of(List.of(older.first(), newer.first())))));
        }
      }
    }
    return violations;
  }

  private static void inOrder(
      WritePeriod<Operation> older,
      WritePeriod<Operation> newer,
      OperationText text,
      List<Violation> violations) {
    var begin = newer.first();
    var end = older.last();
    if (begin.completed() < end.invoked()) {
      var late = older.writes().stream().filter(it -> it.invoked() > begin.completed()).count();
      violations.add(
          new Violation(
              Rule.ONE_WRITER,
              "%s stored %d more on timeline %d, for %s, after %s had begun timeline %d:%s"
                  .formatted(
                      older.node(),
                      late,
                      older.timeline(),
                      OperationText.millis(end.invoked() - begin.completed()),
                      newer.node(),
                      newer.timeline(),
                      text.of(List.of(begin, end)))));
    }
  }
}
