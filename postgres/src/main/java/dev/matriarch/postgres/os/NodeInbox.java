package dev.matriarch.postgres.os;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/** The supervisor's mailbox, for any thread. */
public interface NodeInbox {
  /** {@code input} is called in the supervisor with the current time, and may use its state. */
  void send(Function<Duration, NodeInput> input);

  /** Runs {@code action} in the supervisor, which then decides again. */
  default void run(Consumer<Duration> action) {
    send(now -> {
      action.accept(now);
      return new NodeInput.Changed(now);
    });
  }
}
