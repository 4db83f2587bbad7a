package dev.matriarch.multijvm.workload;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.testkit.Target;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ClientTest {
  private static final int NOBODY_LISTENS = 1;

  @Test
  void aClientThatGetsNoResponseIsNamed() {
    var nowhere = new Place("127.0.0.1", 0, 0, NOBODY_LISTENS, Optional.empty());
    Target target = () -> new Target.Link("nowhere", nowhere.connect(Optional.empty()));
    var part =
        new Client.Part(
            "routed-reader",
            List.of(target),
            false,
            Duration.ofMillis(10),
            new Rows(new AtomicLong()));
    var client = new Client(part, new History());
    try {
      assertThatThrownBy(() -> Workloads.awaitAnswers(List.of(client), Duration.ofMillis(200)))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("there was none to routed-reader");
    } finally {
      client.stop();
      client.join();
    }
  }
}
