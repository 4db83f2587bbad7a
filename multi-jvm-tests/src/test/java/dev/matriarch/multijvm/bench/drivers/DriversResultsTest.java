package dev.matriarch.multijvm.bench.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.drivers.Application;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.Experience;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DriversResultsTest {
  private final DriversResults results =
      new DriversResults(
          new JsonLines(
              new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8)));

  @Test
  void oneSlowDriverMissesTheGoalByItsMedian() {
    add(Product.MATRIARCH, Event.DEAD_LEADER, 9000, List.of("reset"), List.of());
    add(Product.MATRIARCH, Event.DEAD_LEADER, 2900, List.of("reset"), List.of());
    add(Product.MATRIARCH, Event.DEAD_LEADER, 2000, List.of("reset"), List.of());
    assertThat(results.missedGoals()).isEmpty();

    add(Product.MATRIARCH, Event.DEAD_STANDBY, 110, List.of(), List.of());
    assertThat(results.missedGoals())
        .containsExactly("dead-standby, django: the median pause is 110 ms, above 100 ms");
  }

  @Test
  void oneErrorInARestartOfTheAgentOrOneLostRowMissesAGoal() {
    add(Product.MATRIARCH, Event.AGENT_RESTART, 300, List.of("reset"), List.of());
    add(Product.MATRIARCH, Event.SWITCHOVER, 300, List.of(), List.of());
    add(Product.MATRIARCH, Event.SWITCHOVER, 300, List.of(), List.of("lost: django 0 7"));

    assertThat(results.missedGoals())
        .containsExactly("agent-restart, django: [reset]", "lost: django 0 7");
  }

  @Test
  void aSwitchoverMayCostEachConnectionOneError() {
    add(Product.MATRIARCH, Event.SWITCHOVER, 900, Collections.nCopies(4, "reset"), List.of());
    assertThat(results.missedGoals()).isEmpty();

    add(Product.MATRIARCH, Event.SWITCHOVER, 900, Collections.nCopies(5, "reset"), List.of());
    assertThat(results.missedGoals()).hasSize(1);
  }

  @Test
  void oneRefusedConnectionInASwitchoverMissesTheGoal() {
    var refusal = "OperationalError: connection failed: server closed the connection unexpectedly";
    add(Product.MATRIARCH, Event.SWITCHOVER, 900, List.of(refusal), List.of());

    assertThat(results.missedGoals())
        .containsExactly("switchover, django: [%s]".formatted(refusal));
  }

  @Test
  void patroniHasFiguresButNoGoals() {
    add(Product.PATRONI, Event.SWITCHOVER, 2500, List.of("reset"), List.of());

    assertThat(results.missedGoals()).isEmpty();
    assertThat(results.text()).containsIgnoringWhitespaces("| django | 2500 (1) |");
  }

  /** Only Django notices the event. */
  private void add(Product product, Event event, int ms, List<String> errors, List<String> rows) {
    var experiences =
        Stream.of(Driver.values())
            .map(it ->
                new Experience(
                    Application.writing(it.option(), it, ""),
                    Duration.ofMillis(it == Driver.DJANGO ? ms : 10),
                    it == Driver.DJANGO ? errors : List.of(),
                    1,
                    Set.of()))
            .toList();
    results.add(new DriversResults.Run(product, event, 1, experiences, rows));
  }
}
