package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TablesTest {
  @Test
  void aRowWhoseAcknowledgementWasLostIsNoFault() {
    var tables = new Tables(List.of("shop 0 0", "shop 2 0"), List.of("shop 1 0", "shop 1 1"));

    assertThat(tables.faults(List.of("shop 0 0", "shop 1 0"))).isEmpty();
  }

  @Test
  void lostDuplicatedAndMisplacedRowsAreNamed() {
    var tables = new Tables(List.of("shop 0 0", "shop 0 0", "shop 3 0"), List.of("shop 2 5"));

    assertThat(tables.faults(List.of("shop 0 0", "shop 3 0", "shop 1 7")))
        .containsExactlyInAnyOrder(
            "duplicated: shop 0 0", "misplaced: shop 3 0", "misplaced: shop 2 5", "lost: shop 1 7");
  }
}
