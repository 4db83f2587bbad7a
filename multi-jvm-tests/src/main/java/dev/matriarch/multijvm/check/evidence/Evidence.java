package dev.matriarch.multijvm.check.evidence;

import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.testkit.Acknowledgements;
import dev.matriarch.testkit.WritePeriod;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What the checks look at.
 *
 * @param operations in the order of their completion
 * @param copied when all that was acknowledged was everywhere
 * @param ends of the nodes; may be empty
 * @param timelines those on which somebody was told that something is stored, and those of the end
 */
public record Evidence(
    List<Operation> operations,
    List<History.Copied> copied,
    List<FinalState> ends,
    SortedSet<Integer> timelines,
    Promises promises,
    OperationText text) {
  public static Evidence of(History history, List<FinalState> ends, Promises promises) {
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
        List.copyOf(ends),
        timelines,
        promises,
        OperationText.of(history));
  }

  public List<WritePeriod<Operation>> periods() {
    return new Acknowledgements<>(operations).where(Operation::isAcknowledgedWrite).periods();
  }

  /**
   * Whether all that was acknowledged must be there: not if it was acknowledged asynchronously and
   * another node has taken over since.
   */
  public boolean keepsAll() {
    return promises.mode().isSynchronous() || timelines.size() <= 1;
  }

  /** Whether every member had it at some moment: then no fail-over can have lost it. */
  public boolean wasEverywhere(Operation acknowledged) {
    return copied.stream()
        .filter(it -> it.timeline() == acknowledged.timeline())
        .anyMatch(it -> acknowledged.completed() < it.moment());
  }

  /** What is taken for the end: a node on the newest timeline. */
  public Optional<FinalState> end() {
    return ends.stream().max(Comparator.comparingInt(FinalState::timeline));
  }

  /** After all that was asked. */
  public long afterwards() {
    return operations.isEmpty() ? 0 : operations.getLast().completed() + 1;
  }
}
