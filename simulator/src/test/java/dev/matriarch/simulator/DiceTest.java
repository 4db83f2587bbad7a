package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.basis.Dice;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class DiceTest {
  @Test
  void aStreamDoesNotDependOnOtherDraws() {
    var used = new Dice(7);
    used.id();
    used.stream("network").id();

    assertThat(used.stream("faults").id()).isEqualTo(new Dice(7).stream("faults").id());
  }

  @Test
  void everySeedAndDirectionOfALinkHasItsOwnSequence() {
    var drawn = new ArrayList<Long>();
    for (var seed = 0; seed < 10; seed++) {
      var dice = new Dice(seed);
      drawn.add(dice.stream("a").stream("b").id());
      drawn.add(dice.stream("a").stream("b").id());
      drawn.add(dice.stream("b").stream("a").id());
    }

    assertThat(drawn).doesNotHaveDuplicates();
  }
}
