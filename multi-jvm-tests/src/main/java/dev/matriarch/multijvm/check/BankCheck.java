package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.history.InitialData;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that in every snapshot on any node, however stale, the total balance is constant and no
 * account is negative. A failover can lose only whole transfers.
 */
final class BankCheck {
  private BankCheck() {}

  static List<Violation> of(Evidence evidence) {
    var violations = new ArrayList<Violation>();
    for (var operation : evidence.operations()) {
      if (operation.outcome() instanceof Outcome.Ok(Value.Accounts(var balances, _))
          && !isSound(balances)) {
        violations.add(violation(balances, evidence.text().of(operation)));
      }
    }
    for (var end : evidence.ends()) {
      if (!isSound(end.accounts())) {
        violations.add(
            violation(
                end.accounts(), "%s has %s at the end".formatted(end.node(), end.accounts())));
      }
    }
    return violations;
  }

  private static boolean isSound(List<Long> balances) {
    return balances.size() == InitialData.ACCOUNTS
        && sum(balances) == InitialData.MONEY
        && balances.stream().allMatch(it -> it >= 0);
  }

  private static long sum(List<Long> balances) {
    return balances.stream().mapToLong(Long::longValue).sum();
  }

  private static Violation violation(List<Long> balances, String what) {
    return new Violation(
        Rule.BALANCES_CONSTANT,
        "%d in %d accounts, there were %d in %d: %s"
            .formatted(
                sum(balances), balances.size(), InitialData.MONEY, InitialData.ACCOUNTS, what));
  }
}
