package dev.matriarch.actors.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EtcdFailuresTest {
  private final EtcdFailures failures = new EtcdFailures();

  private Optional<String> write(int second, EtcdWrite.Outcome outcome) {
    return failures.after(
        new EtcdInput.Written(Duration.ofSeconds(second), EtcdCall.ANNOUNCE, outcome));
  }

  private Optional<String> fails(int second, String reason) {
    return write(second, new EtcdWrite.Outcome.Unknown(reason));
  }

  @Test
  void aFailureIsLoggedWhenItStartsChangesAndEndsAndOnceAMinute() {
    assertThat(fails(0, "down")).contains("down");
    assertThat(fails(1, "full")).as("too soon after the last line").isEmpty();
    assertThat(fails(5, "full")).contains("full");
    assertThat(fails(64, "full")).isEmpty();
    assertThat(fails(65, "full")).contains("full");
    assertThat(write(66, new EtcdWrite.Outcome.Done(7, 1))).contains("etcd is available again");
    assertThat(write(67, new EtcdWrite.Outcome.Done(8, 1))).isEmpty();
  }

  @Test
  void aReadThatSucceedsDoesNotHideThatWritesFail() {
    assertThat(fails(0, "full")).isPresent();

    assertThat(failures.after(new EtcdInput.KeysRead(Duration.ofSeconds(1), EtcdKeys.none(1, 1))))
        .isEmpty();
    assertThat(failures.current()).contains("full");
  }
}
