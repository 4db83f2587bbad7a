package dev.matriarch.actors.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreInput;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoreFailuresTest {
  private final StoreFailures failures = new StoreFailures();

  private Optional<String> write(int second, StoreWrite.Outcome outcome) {
    return failures.after(
        new StoreInput.Written(Duration.ofSeconds(second), StoreCall.ANNOUNCE, outcome));
  }

  private Optional<String> fails(int second, String reason) {
    return write(second, new StoreWrite.Outcome.Unknown(reason));
  }

  @Test
  void aFailureIsLoggedWhenItStartsChangesAndEndsAndOnceAMinute() {
    assertThat(fails(0, "down")).contains("down");
    assertThat(fails(1, "full")).as("too soon after the last line").isEmpty();
    assertThat(fails(5, "full")).contains("full");
    assertThat(fails(64, "full")).isEmpty();
    assertThat(fails(65, "full")).contains("full");
    assertThat(write(66, new StoreWrite.Outcome.Done(7, 1))).contains("etcd is available again");
    assertThat(write(67, new StoreWrite.Outcome.Done(8, 1))).isEmpty();
  }

  @Test
  void aReadThatSucceedsDoesNotHideThatWritesFail() {
    assertThat(fails(0, "full")).isPresent();

    assertThat(failures.after(new StoreInput.KeysRead(Duration.ofSeconds(1), StoreKeys.none(1, 1))))
        .isEmpty();
    assertThat(failures.current()).contains("full");
  }
}
