package dev.matriarch.multijvm.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.Kind;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.history.Value;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ListCheckTest {
  private static final int X = 1;
  private static final int Y = 2;
  private static final Map<Integer, List<Long>> NO_READ = Map.of();

  private final Script script = new Script();
  private int timeline = 1;

  @Test
  void aSerialHistoryAcrossAFailoverIsValid() {
    commit(0, 10, Map.of(X, List.of()), 1, X, Y);
    script.unknown("node1", 20, 30, append(2, X));
    script.unknown("node1", 20, 30, append(3, Y));
    script.failed("node1", 20, 30, append(4, Y));
    timeline = 2;
    commit(40, 50, Map.of(X, List.of(1L, 2L), Y, List.of(1L)), 5, Y);

    assertThat(problems(List.of(1L, 2L), List.of(1L, 5L))).isEmpty();
  }

  @Test
  void concurrentTransactionsAndUnknownOutcomesMayTakeEffectInAnyOrder() {
    script.unknown("node1", 0, 1, append(1, X));
    commit(5, 20, NO_READ, 2, X);
    commit(10, 30, NO_READ, 3, X);

    assertThat(problems(List.of(3L, 2L, 1L), List.of())).isEmpty();
  }

  @Test
  void onlyAnAsynchronousFailoverMayLoseAnAppend() {
    commit(0, 10, NO_READ, 1, X);
    timeline = 2;
    commit(20, 30, Map.of(X, List.of()), 2, X);

    assertThat(problems(List.of(2L), List.of())).contains("a lost append");
    assertThat(script.broken(Mode.OFF)).isEmpty();
    assertThat(script.copied(1, 15).broken(Mode.OFF)).containsExactly(Rule.LISTS_SERIALIZABLE);
  }

  @Test
  void aDuplicatedAppendIsFound() {
    commit(0, 10, NO_READ, 1, X);

    assertThat(problems(List.of(1L, 1L), List.of())).contains("a duplicated append to list 1");
  }

  @Test
  void anAbortedAppendIsFound() {
    script.failed("node1", 0, 10, append(1, X));

    assertThat(problems(List.of(1L), List.of())).contains("an aborted transaction");
  }

  @Test
  void anAppendThatNobodySentIsFound() {
    commit(0, 10, NO_READ, 1, X);

    assertThat(problems(List.of(1L, 7L), List.of(1L)))
        .contains("list 1 contains 7", "list 2 contains 1");
  }

  @Test
  void halfOfATransactionWithAnUnknownOutcomeIsFound() {
    script.unknown("node1", 0, 10, append(1, X, Y));

    assertThat(problems(List.of(1L), List.of())).contains("only a part of a transaction");
  }

  @Test
  void aListThatWasReadInAnotherOrderIsFound() {
    commit(0, 10, NO_READ, 1, X);
    commit(0, 10, NO_READ, 2, X);
    commit(20, 30, Map.of(X, List.of(2L, 1L)), 3, Y);

    assertThat(problems(List.of(1L, 2L), List.of(3L))).contains("does not begin with");
  }

  @Test
  void writesInOppositeOrdersAreACycle() {
    commit(0, 10, NO_READ, 1, X, Y);
    commit(0, 10, NO_READ, 2, X, Y);

    assertThat(problems(List.of(1L, 2L), List.of(2L, 1L)))
        .contains("a dependency cycle", "wrote list 1 before", "wrote list 2 before");
  }

  @Test
  void readsOfEachOthersWritesAreACycle() {
    commit(0, 10, Map.of(Y, List.of(2L)), 1, X);
    commit(0, 10, Map.of(X, List.of(1L)), 2, Y);

    assertThat(problems(List.of(1L), List.of(2L))).contains("list 1, which was read by");
  }

  @Test
  void writeSkewIsACycle() {
    commit(0, 10, Map.of(Y, List.of()), 1, X);
    commit(0, 10, Map.of(X, List.of()), 2, Y);

    assertThat(problems(List.of(1L), List.of(2L)))
        .contains("read list 1 before the write of", "read list 2 before the write of");
  }

  @Test
  void aStaleReadAfterAFailoverIsACycle() {
    commit(0, 10, NO_READ, 1, X);
    commit(12, 14, NO_READ, 2, Y);
    timeline = 2;
    commit(20, 30, Map.of(X, List.of()), 3, Y);

    assertThat(problems(List.of(1L), List.of(2L, 3L))).contains("was acknowledged before");
  }

  private static Kind append(long element, Integer... lists) {
    return new Kind.ListAppend(List.of(), List.of(lists), element);
  }

  private void commit(
      long from, long to, Map<Integer, List<Long>> read, long element, Integer... lists) {
    script.operation(
        "node" + timeline,
        from,
        to,
        new Kind.ListAppend(List.copyOf(read.keySet()), List.of(lists), element),
        new Outcome.Ok(new Value.Lists(read, timeline)));
  }

  private String problems(List<Long> x, List<Long> y) {
    var lists = new TreeMap<>(Map.of(X, x, Y, y));
    script.end(
        new FinalState(
            "node1", timeline, new TreeSet<>(), new TreeMap<>(), Script.money(), 0, lists));
    return String.join(
        "\n", script.judge(Mode.QUORUM).violations().stream().map(Violation::text).toList());
  }
}
