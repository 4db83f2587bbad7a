package dev.matriarch.actors.link;

import dev.matriarch.postgres.os.PeerConnections;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets TCP timeouts, so that agents reconnect soon after a partition; see {@link PeerConnections}.
 */
public final class LinkRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LinkRecovery.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);

  /** Check for new connections. */
  public record Look() {}

  private LinkRecovery() {}

  /**
   * Creates the actor. It logs a warning and stops if the timeouts cannot be set.
   *
   * @param members the addresses of the agents
   */
  public static Behavior<Look> create(AddressBook members) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(new Look(), LOOK_EVERY);
      return Behaviors.receiveMessage(_ -> look(members));
    });
  }

  private static Behavior<Look> look(AddressBook members) {
    var ports =
        members.addresses().values().stream()
            .map(Endpoint::port)
            .collect(Collectors.toUnmodifiableSet());
    try {
      var _ = PeerConnections.limit(ports);
      return Behaviors.same();
    } catch (IOException e) {
      LOG.warn(
          "could not set TCP timeouts; reconnecting after a network partition may be slow: {}",
          e.toString());
      return Behaviors.stopped();
    }
  }
}
