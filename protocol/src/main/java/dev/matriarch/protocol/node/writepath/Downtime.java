package dev.matriarch.protocol.node.writepath;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.WalDiskState;
import java.time.Duration;
import java.util.Optional;

/**
 * How long the leader's crashed primary has been down. {@link WritePathRules} limit this time.
 *
 * @param since on the host's monotonic clock; empty if the primary is up or this node is not the
 *     leader
 * @param room whether the WAL disk has free space. It counts as full throughout a start that began
 *     on a full disk, because that start fails even if space is freed meanwhile
 */
public record Downtime(Optional<Duration> since, WalDiskState room) {
  public static final Downtime NONE = new Downtime(Optional.empty(), WalDiskState.AVAILABLE);

  /**
   * Returns the state after another observation.
   *
   * @param busy the running operation. A start as primary counts as downtime; a stop does not,
   *     however long it takes
   * @param found the current state of the WAL disk
   */
  public Downtime after(
      LeaseView lease,
      Instance instance,
      Optional<Operation> busy,
      WalDiskState found,
      Duration now) {
    var starting = busy.equals(Optional.of(Operation.START_PRIMARY));
    var known = room == WalDiskState.FULL && starting ? room : found;
    if (!(lease instanceof LeaseView.Mine mine) || busy.equals(Optional.of(Operation.STOP))) {
      return new Downtime(Optional.empty(), known);
    }
    var down = starting || isToStart(instance, mine);
    // A server that keeps crashing in recovery looks like this between two attempts.
    var unknown =
        instance instanceof Instance.Unobserved || instance instanceof Instance.Unresponsive;
    if (!down && !unknown) {
      return new Downtime(Optional.empty(), known);
    }
    var lacked = room == WalDiskState.FULL || room == WalDiskState.FREED;
    var next = lacked && known != WalDiskState.FULL ? WalDiskState.FREED : known;
    var begun = down ? since.or(() -> Optional.of(now)) : since;
    // Restart the timeout when space is freed, because no start could succeed before.
    return new Downtime(hasRoomAgain(next) ? begun.map(_ -> now) : begun, next);
  }

  /** Whether a start that failed may succeed now. */
  public boolean hasRoomAgain(WalDiskState next) {
    return room == WalDiskState.FULL && next != WalDiskState.FULL;
  }

  /**
   * The length of the downtime. Empty for a started server that does not respond: it may be up and
   * merely busy, and must not be stopped for that.
   */
  public Optional<Duration> lasting(Instance instance, Optional<Operation> busy, Duration now) {
    var mayBeUp = instance instanceof Instance.Unresponsive && busy.isEmpty();
    return since.filter(_ -> !mayBeUp).map(now::minus);
  }

  /**
   * Whether PostgreSQL is starting as primary, or has crashed as primary on the record's timeline.
   */
  private static boolean isToStart(Instance instance, LeaseView.Mine lease) {
    return switch (instance) {
      case Instance.Starting(_, var asPrimary, _) -> asPrimary;
      case Instance.Stopped(_, var timeline, var history) ->
          history == Shutdown.PRIMARY_UNCLEAN && lease.record().timeline() == timeline;
      case Instance.Unobserved _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Killed _,
          Instance.Promoting _,
          Instance.Primary _,
          Instance.Standby _,
          Instance.Unresponsive _ ->
          false;
    };
  }
}
