package dev.matriarch.multijvm.check;

import dev.matriarch.multijvm.check.evidence.Evidence;
import dev.matriarch.multijvm.check.evidence.OperationText;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Checks how long a deposed primary served reads after a write was acknowledged on a newer
 * timeline.
 *
 * <p>A gap between two reads counts for at most a second: when a frozen host resumes, it may
 * briefly answer queued queries before it can be fenced.
 */
final class OldPrimaryCheck {
  private static final long BREAK_NANOS = Duration.ofSeconds(1).toNanos();

  private OldPrimaryCheck() {}

  /** The reads on one deposed primary, and the time for which it served them. */
  private record Streak(Operation first, Operation last, long nanos) {}

  static List<Violation> of(Evidence evidence) {
    var limit = evidence.promises().staleReads();
    return streaks(evidence).stream()
        .filter(it -> it.nanos() > limit.toNanos())
        .map(it ->
            new Violation(
                Rule.OLD_PRIMARY_FALLS_SILENT,
                "%s answered for %s as primary of timeline %d, %s are allowed, when a newer one had begun:%s"
                    .formatted(
                        it.first().node(),
                        OperationText.millis(it.nanos()),
                        it.first().timeline(),
                        OperationText.millis(limit.toNanos()),
                        evidence.text().of(List.of(it.first(), it.last())))))
        .toList();
  }

  private static List<Streak> streaks(Evidence evidence) {
    var begins = new TreeMap<Integer, Long>();
    for (var period : evidence.periods()) {
      begins.merge(period.timeline(), period.first().completed(), Math::min);
    }
    return evidence.operations().stream()
        .filter(OldPrimaryCheck::isOfPrimary)
        .filter(it ->
            begins.tailMap(it.timeline(), false).values().stream()
                .anyMatch(begin -> begin < it.invoked()))
        .collect(Collectors.groupingBy(it -> it.node() + "/" + it.timeline()))
        .values()
        .stream()
        .map(OldPrimaryCheck::streak)
        .toList();
  }

  private static boolean isOfPrimary(Operation operation) {
    return operation.outcome() instanceof Outcome.Ok(var value)
        && (value instanceof Value.Seen(_, _, _, var recovering)
            ? !recovering
            : operation.kind() instanceof Kind.RegisterRead(_, var confirmed) && !confirmed);
  }

  private static Streak streak(List<Operation> reads) {
    var nanos = 0L;
    for (var next = 1; next < reads.size(); next++) {
      nanos += Math.min(reads.get(next).completed() - reads.get(next - 1).completed(), BREAK_NANOS);
    }
    return new Streak(reads.getFirst(), reads.getLast(), nanos);
  }
}
