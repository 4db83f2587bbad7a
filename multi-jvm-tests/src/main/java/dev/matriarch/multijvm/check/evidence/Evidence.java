package dev.matriarch.multijvm.check.evidence;

import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.testkit.Acknowledgements;
import dev.matriarch.testkit.WritePeriod;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * The input of the checks.
 *
 * @param operations in order of completion
 * @param copied the moments at which all acknowledged writes were on all members
 * @param terminations the moments at which a fault ended a session
 * @param ends the nodes' final states; may be empty
 * @param timelines those with an acknowledged write or a final state
 */
public record Evidence(
    List<Operation> operations,
    List<History.Copied> copied,
    List<Long> terminations,
    List<FinalState> ends,
    SortedSet<Integer> timelines,
    Guarantees promises,
    OperationText text) {
  /** A termination is recorded before its victim is chosen and signaled. */
  private static final long SIGNAL_NANOS = Duration.ofSeconds(1).toNanos();

  public static Evidence of(History history, List<FinalState> ends, Guarantees guarantees) {
    var operations = history.snapshot();
    var timelines = new TreeSet<Integer>();
    operations.stream()
        .filter(Operation::isAcknowledgedWrite)
        .map(Operation::timeline)
        .forEach(timelines::add);
    ends.stream().map(FinalState::timeline).forEach(timelines::add);
    return new Evidence(
        operations,
        history.copied(),
        history.terminations(),
        List.copyOf(ends),
        timelines,
        guarantees,
        OperationText.of(history));
  }

  public List<WritePeriod<Operation>> periods() {
    return new Acknowledgements<>(operations).where(Operation::isAcknowledgedWrite).periods();
  }

  /** Whether every acknowledged write must survive. False after an asynchronous failover. */
  public boolean keepsAll() {
    return promises.mode().isSynchronous() || timelines.size() <= 1;
  }

  /** Whether the write reached all members, so that no failover can have lost it. */
  public boolean wasEverywhere(Operation acknowledged) {
    return copied.stream()
        .filter(it -> it.timeline() == acknowledged.timeline())
        .anyMatch(it -> acknowledged.completed() < it.moment());
  }

  /** The terminations that may have struck after a moment. */
  public LongStream terminationsSince(long moment) {
    return terminations.stream().mapToLong(it -> it).filter(it -> it > moment - SIGNAL_NANOS);
  }

  /** The reference final state: that of a node on the newest timeline. */
  public Optional<FinalState> end() {
    return ends.stream().max(Comparator.comparingInt(FinalState::timeline));
  }

  /** A time after the last operation. */
  public long afterwards() {
    return operations.isEmpty() ? 0 : operations.getLast().completed() + 1;
  }
}
