package dev.matriarch.postgres.os;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import java.time.Duration;
import java.util.function.Function;

/** The supervisor's mailbox, for any thread. */
public interface NodeInbox {
  /**
   * Sends an input to the node machine. The supervisor supplies the time on receipt, so that the
   * machine never sees a stale clock. {@code input} must do nothing but construct the value.
   */
  void send(Function<Duration, NodeInput> input);
}
