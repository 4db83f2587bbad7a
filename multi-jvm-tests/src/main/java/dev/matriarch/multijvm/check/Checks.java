package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.check.evidence.Guarantees;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import java.util.ArrayList;
import java.util.List;

/** All checks of a run. */
public final class Checks {
  private static final int OF_A_RULE = 10;

  private Checks() {}

  /**
   * Returns all violations of the mode's guarantees.
   *
   * @param ends the final state of each node; if empty, the final state is not checked
   */
  public static List<Violation> run(History history, List<FinalState> ends, Mode mode) {
    return judge(history, ends, Guarantees.of(mode)).violations();
  }

  /** As {@link #run}, and also counts the lost rows. */
  public static Verdict judge(History history, List<FinalState> ends, Guarantees guarantees) {
    var evidence = Evidence.of(history, ends, guarantees);
    var rows = RowsCheck.of(evidence);
    var violations = new ArrayList<>(OneWriterCheck.of(evidence));
    violations.addAll(rows.violations());
    violations.addAll(RegisterCheck.of(evidence));
    violations.addAll(PlainReadCheck.of(evidence));
    violations.addAll(CounterCheck.of(evidence));
    violations.addAll(BankCheck.of(evidence));
    violations.addAll(ListCheck.of(evidence));
    violations.addAll(MonotonicReadCheck.of(evidence));
    violations.addAll(DurableReadCheck.of(evidence));
    violations.addAll(OldPrimaryCheck.of(evidence));
    violations.addAll(AgreementCheck.of(evidence));
    return new Verdict(few(violations), rows.lost());
  }

  /** Limits the violations per rule, because one bug may cause thousands. */
  private static List<Violation> few(List<Violation> violations) {
    var few = new ArrayList<Violation>();
    for (var rule : Rule.values()) {
      var all = violations.stream().filter(it -> it.rule() == rule).toList();
      all.stream().limit(OF_A_RULE).forEach(few::add);
      if (all.size() > OF_A_RULE) {
        few.add(
            new Violation(
                rule, "%d more times, which are left out".formatted(all.size() - OF_A_RULE)));
      }
    }
    return few;
  }
}
