package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides the order for the guardian, the process that stops a primary before its lease expires.
 *
 * <p>A deadline is lifted only if PostgreSQL was just observed as a standby and no running
 * operation could make it a primary, or if the cluster is paused.
 */
public final class GuardianRules {
  private GuardianRules() {}

  /** A command for the guardian. */
  public sealed interface Order {
    /**
     * Stop PostgreSQL before {@code until}, on the host's clock.
     *
     * @param ttl the length of the lease
     * @param spare how much later the lease itself ends: with {@code fence_timeout} the guardian
     *     stops PostgreSQL early, so that its clients do not hang
     */
    record StopBefore(Duration until, Duration ttl, Duration spare) implements Order {}

    /** Let PostgreSQL run without a deadline. */
    record LetRun() implements Order {}

    /** The previous order stays in force. */
    record Nothing() implements Order {}
  }

  /**
   * Returns the order for the current state.
   *
   * @param paused the cluster is paused and the other members honor the pause, so the primary may
   *     outlive the lease
   */
  public static Order order(
      LeaseView lease,
      Instance instance,
      Optional<Operation> busy,
      boolean paused,
      Optional<Duration> fenceTimeout,
      Duration now) {
    var staysStandby =
        instance instanceof Instance.Standby && busy.filter(Operation::makesPrimary).isEmpty();
    return switch (lease) {
      case LeaseView.Mine(_, _, var record)
          when paused
              && busy.isEmpty()
              && instance instanceof Instance.Primary(_, var position)
              && position.timeline() == record.timeline() ->
          new Order.LetRun();
      case LeaseView.Mine(_, _, var record) when record.followsSource() && staysStandby ->
          new Order.LetRun();
      case LeaseView.Mine mine ->
          new Order.StopBefore(
              mine.until(),
              Duration.ofMillis(mine.record().ttlMs()),
              mine.spare(fenceTimeout, now));
      case LeaseView.Theirs _, LeaseView.Vacant _, LeaseView.Loading _, LeaseView.Mute _ ->
          staysStandby ? new Order.LetRun() : new Order.Nothing();
    };
  }
}
