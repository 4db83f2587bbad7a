package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * Whether a data directory can follow the leader as it is.
 *
 * <p>For example, the leader's timeline 8 forks from 7 at 500. A standby at 7/480 can follow, and
 * one at 7/520 has diverged. A primary that was shut down at 7/500 can follow, but one at 7/480 is
 * cloned: it was the only writer of timeline 7, so this is not the data that wrote up to 500.
 */
public sealed interface Divergence {
  /**
   * It is on the leader's timeline. The number does not prove equal WAL; {@link TimelineOwnership}
   * and {@link ReplayedWal} detect a second writer.
   */
  record Same() implements Divergence {}

  /** It is on an older timeline and has nothing past the fork: it can follow. */
  record Behind() implements Divergence {}

  /** It has WAL that the leader does not have, and must be rewound or cloned. */
  record Diverged(String why) implements Divergence {}

  /**
   * A cleanly stopped primary's WAL ends before the fork, as in an old copy of its data. The leader
   * may have other WAL in place of its last records, which pg_rewind does not detect.
   */
  record StoppedBeforeFork(String why) implements Divergence {}

  /** The comparison is not possible yet; {@code why} says what is missing. */
  record Unknown(String why) implements Divergence {}

  /** How the server last ran, which determines what its position means. */
  enum Origin {
    /** It was in recovery: the position is the end of what it received or replayed. */
    REPLICA,
    /** A cleanly stopped primary: the position is the end of its last record, or inside it. */
    STOPPED_PRIMARY,
    /** A primary that crashed: its end is known only after crash recovery. */
    CRASHED_PRIMARY
  }

  /**
   * The WAL of the local data directory. A stopped replica may have WAL beyond its position; the
   * comparison after its start then finds any divergence.
   */
  record LocalWal(Origin origin, Position end) {}

  /**
   * The leader's WAL.
   *
   * @param history the history of {@code timeline}, fetched from the leader
   */
  record LeaderWal(int timeline, TimelineHistory history) {}

  /** Whether the cluster record alone proves that the leader has all WAL up to {@code end}. */
  static boolean isRuledOut(Position end, ClusterRecord record) {
    return end.timeline() == record.timeline()
        || WalLoss.fork(end.timeline(), record.timeline(), record.history())
            .filter(it -> end.lsn().compareTo(it) <= 0)
            .isPresent();
  }

  /**
   * Whether the leader's history continues this timeline after {@code end}, and leaves it later.
   * Only an election ensures that no other primary has written that timeline too.
   */
  static boolean isBeforeFork(Position end, ClusterRecord record) {
    return record.reservesTimelines()
        && WalLoss.fork(end.timeline(), record.timeline(), record.history())
            .filter(it -> end.lsn().compareTo(it) < 0)
            .isPresent();
  }

  /**
   * Whether the leader has all WAL ever written on {@code timeline}, so that no standby on that
   * timeline can have diverged.
   */
  static boolean isImpossibleAfter(int timeline, ClusterRecord record) {
    return record.history().stream()
        .filter(it -> it.timeline() == record.timeline())
        .filter(it -> it.parentEnd().filter(end -> end.compareTo(it.fork()) <= 0).isPresent())
        .anyMatch(it -> it.parent().equals(Optional.of(timeline)));
  }

  /**
   * Compares the local WAL with the leader's. Missing or damaged information never counts as
   * divergence.
   */
  static Divergence judge(LocalWal local, LeaderWal leader) {
    var timeline = local.end().timeline();
    if (timeline < 1) {
      return new Unknown("the local timeline is not known");
    }
    if (local.origin() == Origin.CRASHED_PRIMARY) {
      return new Unknown(
          "the former primary was not shut down cleanly and needs crash recovery first");
    }
    if (timeline == leader.timeline()) {
      return new Same();
    }
    if (timeline > leader.timeline()) {
      return new Diverged(
          "timeline %d is newer than the leader's %d".formatted(timeline, leader.timeline()));
    }
    return judgeOlder(local, leader);
  }

  private static Divergence judgeOlder(LocalWal local, LeaderWal leader) {
    var timeline = local.end().timeline();
    var ancestors = leader.history().ancestors();
    if (ancestors.isEmpty() || ancestors.getLast().timeline() >= leader.timeline()) {
      return new Unknown(
          "the leader returned no usable history for its timeline %d".formatted(leader.timeline()));
    }
    var found = leader.history().forkOf(timeline);
    if (found.isEmpty()) {
      return new Diverged(
          "timeline %d is not in the history of the leader's timeline %d"
              .formatted(timeline, leader.timeline()));
    }
    var fork = found.get();
    var order = local.end().lsn().compareTo(fork);
    var where =
        "%s, and the leader's history forks from that timeline at %s".formatted(local.end(), fork);
    if (order > 0) {
      return new Diverged(where);
    }
    return order < 0 && local.origin() == Origin.STOPPED_PRIMARY
        ? new StoppedBeforeFork(where)
        : new Behind();
  }
}
