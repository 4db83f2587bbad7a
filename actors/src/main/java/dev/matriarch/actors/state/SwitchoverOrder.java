package dev.matriarch.actors.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.status.EarlyFollowers;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * An order to hand over, as long as the lease is held. Until it is released the order can be called
 * off: PostgreSQL then goes on, or is started again, as primary.
 *
 * @param standbys follow the successor before it leads
 * @param calledOff gets the reason; called by the supervisor's thread
 */
public record SwitchoverOrder(
    NodeId successor, Optional<EarlyFollowers> standbys, Moment when, Consumer<String> calledOff) {

  /** When the successor is told to lead. */
  public enum Moment {
    /** Not yet: PostgreSQL goes on until the other standbys follow the successor. */
    SOON,

    /** Once PostgreSQL has written its last WAL. The little that it lacks is on its way then. */
    ONCE_WRITTEN,

    /** Once all that stream from here have all WAL. */
    ONCE_SENT
  }

  public boolean isDue() {
    return when != Moment.SOON;
  }

  /** Why this node had better go on leading. */
  public Optional<String> obstacle(NodeState knowledge, Duration now) {
    if (knowledge.isLost(successor, now)) {
      return Optional.of(successor + " is unreachable");
    }
    var instance = knowledge.instance(now);
    return instance instanceof Instance.Killed
            || (instance instanceof Instance.Stopped(_, _, var how)
                && how == Instance.Shutdown.PRIMARY_UNCLEAN)
        ? Optional.of("PostgreSQL did not shut down cleanly")
        : Optional.empty();
  }
}
