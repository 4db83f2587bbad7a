package dev.matriarch.protocol.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.postgres.Wraparound.Counter;
import dev.matriarch.protocol.postgres.Wraparound.Holder;
import dev.matriarch.protocol.postgres.Wraparound.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WraparoundTest {
  private static String text(Counter counter, long used, long vacuumAt, Holder... holders) {
    return new Wraparound(counter, "shop", used, vacuumAt, 2000)
        .condition(List.of(holders))
        .map(it -> it.severity().text() + ": " + it.text())
        .orElse("");
  }

  private static Holder holder(Kind kind, String name, long age, long minutes) {
    return new Holder(kind, name, Optional.empty(), age, Duration.ofMinutes(minutes));
  }

  @Test
  void anAgeThatAutovacuumIsConfiguredToAllowIsNoWarning() {
    assertThat(text(Counter.TRANSACTION_IDS, 649, 200)).isEmpty();
    assertThat(text(Counter.TRANSACTION_IDS, 650, 200)).startsWith("warning: ").contains("32%");
    assertThat(text(Counter.TRANSACTION_IDS, 1600, 1600)).isEmpty();
    assertThat(text(Counter.TRANSACTION_IDS, 2000, 1600)).startsWith("alarm: ");
  }

  @Test
  void aRecentTransactionIsNeverBlamed() {
    var recent = holder(Kind.PREPARED, "'new'", 5, 1);
    var slot = holder(Kind.PHYSICAL_SLOT, "'node2'", 900, 0);
    var old = holder(Kind.READING, "42", 5, 600);

    assertThat(text(Counter.TRANSACTION_IDS, 900, 200, recent, old)).endsWith("database shop");
    assertThat(text(Counter.TRANSACTION_IDS, 900, 200, recent, old, slot)).endsWith("'node2'");
    assertThat(text(Counter.MULTIXACT_IDS, 900, 200, recent, slot)).endsWith("database shop");
    assertThat(text(Counter.MULTIXACT_IDS, 900, 200, recent, old, slot)).endsWith("process 42");
  }
}
