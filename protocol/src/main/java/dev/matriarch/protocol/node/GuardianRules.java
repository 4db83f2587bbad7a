package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;
import java.util.Optional;

/**
 * What the guardian process is to be told, so that no primary outlives its lease.
 *
 * <p>A deadline is lifted only while PostgreSQL was just seen as a standby and nothing is under way
 * that could make it a primary.
 */
public final class GuardianRules {
  private GuardianRules() {}

  /** A line for the guardian. */
  public sealed interface Order {
    /**
     * Stop PostgreSQL before {@code until}, on the host's clock.
     *
     * @param ttl of the lease
     * @param spare how much later the lease itself ends: with {@code fence_timeout} the guardian
     *     stops PostgreSQL before that, for the sake of its clients
     */
    record StopBefore(Duration until, Duration ttl, Duration spare) implements Order {}

    /** Let it run. */
    record LetRun() implements Order {}

    /** Whatever was said last stays in force. */
    record Nothing() implements Order {}
  }

  /**
   * The order.
   *
   * @param paused whether the cluster is, and the others know what that means: the primary may
   *     outlive the lease then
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
