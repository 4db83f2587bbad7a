package dev.matriarch.multijvm.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HistoryTest {
  private static final List<Kind> KINDS =
      List.of(
          new Kind.Insert(5_000_000_000L),
          new Kind.Increment(),
          new Kind.RegisterWrite(1, 2),
          new Kind.RegisterRead(1, true),
          new Kind.RegisterCas(1, 2, 3),
          new Kind.Transfer(0, 7, 10),
          new Kind.ListAppend(List.of(1), List.of(1, 2), 3),
          new Kind.Balances(),
          new Kind.ReplicaRead());

  private static final List<Outcome> OUTCOMES =
      List.of(
          new Outcome.Ok(new Value.Stored(3, 1L << 40)),
          new Outcome.Ok(new Value.Held(-1, 3)),
          new Outcome.Ok(new Value.Accounts(List.of(1L, 2L), 3)),
          new Outcome.Ok(new Value.Seen(4, 1_700_000_000_000_000L, 3, true)),
          new Outcome.Ok(new Value.Lists(Map.of(1, List.of(1L, 2L)), 3)),
          new Outcome.Ok(new Value.Found(3)),
          new Outcome.Failed("40001 \"no\"\nwhy"),
          new Outcome.Unknown("the connection broke"));

  private final ObjectMapper json = new ObjectMapper();

  private static List<Operation> all() {
    return KINDS.stream()
        .flatMap(kind -> OUTCOMES.stream().map(it -> operation(kind, it)))
        .toList();
  }

  private static Operation operation(Kind kind, Outcome outcome) {
    return new Operation("writer-1", kind, "node1", 10, 20, outcome);
  }

  @Test
  void everyKindAndOutcomeIsReadAsItWasWritten() throws IOException {
    var history = History.of(all());
    history.copied(new History.Copied(30, 3));
    var lines = history.lines();
    assertThat(lines).hasSize(74).startsWith(history.origin(), history.copied());
    for (var operation : lines.subList(2, lines.size())) {
      assertThat(json.readValue(json.writeValueAsString(operation), Operation.class))
          .isEqualTo(operation);
    }
  }

  @Test
  void theSamplesHaveEveryKindValueAndOutcome() {
    assertThat(Stream.of(KINDS, OUTCOMES).flatMap(List::stream).map(Object::getClass))
        .containsAll(subclasses(Kind.class))
        .containsAll(subclasses(Outcome.class));
    assertThat(
            OUTCOMES.stream()
                .flatMap(it -> operation(new Kind.Increment(), it).value().stream())
                .map(Object::getClass))
        .containsAll(subclasses(Value.class));
  }

  private static Set<Class<?>> subclasses(Class<?> type) {
    return Set.of(type.getPermittedSubclasses());
  }

  @Test
  void failuresAndReadsAreNoAcknowledgments() {
    var written = operation(new Kind.Increment(), OUTCOMES.getFirst());
    var read = operation(new Kind.Balances(), OUTCOMES.getFirst());
    var failed = operation(new Kind.Increment(), new Outcome.Failed("down"));
    assertThat(History.of(List.of(failed, read, written)).acknowledgements().all())
        .containsExactly(written);
  }

  @Test
  void operationsAreInTheOrderOfTheirCompletion() {
    var history = new History();
    var late = new Operation("a", new Kind.Increment(), "node1", 1, 30, OUTCOMES.getFirst());
    var early = new Operation("b", new Kind.Increment(), "node1", 2, 20, OUTCOMES.getFirst());
    history.add(late);
    history.add(early);
    assertThat(history.snapshot()).containsExactly(early, late);
  }

  @Test
  void finalStatesAreReadAsTheyWereWritten() throws IOException {
    var registers = new TreeMap<Integer, Long>();
    registers.put(17, 5L);
    var states =
        List.of(
            new FinalState(
                "node1",
                3,
                new TreeSet<>(Set.of(1L, 9L)),
                registers,
                List.of(1L, 2L),
                7,
                new TreeMap<>(Map.of(1, List.of(4L)))),
            new FinalState(
                "node2", 3, new TreeSet<>(), new TreeMap<>(), List.of(), 0, new TreeMap<>()));
    assertThat(json.readValue(json.writeValueAsString(states), FinalState[].class))
        .containsExactlyElementsOf(states);
  }
}
