package dev.matriarch.protocol.repair;

import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned.WalCompared;
import dev.matriarch.protocol.lifecycle.state.server.Stall;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides how the WAL of a running standby is repaired. Every repair needs a fence, so a standby
 * that is about to follow gets one only if it could not stream correctly otherwise.
 *
 * <p>Example: the primary dies while it sends a large record from 0/2FFFF00 to 0/3000400. A standby
 * has the segment up to 0/3000000, and its replay waits for the next one. The new leader's timeline
 * 2 forks at 0/2FFFF00. Without a repair, the standby would request timeline 2 from 0/3000000, and
 * confirm commits although it lacks those between the fork and that point. So it abandons the
 * record before it follows. If the fork is at 0/3000400 or later, the leader has the rest of the
 * record, and nothing is repaired.
 */
public final class RunningStandbyRules {
  private static final Duration STALLED_AFTER = Duration.ofSeconds(2);

  private RunningStandbyRules() {}

  /**
   * Whether a standby needs a restart for {@link Repair#LEAVE_UNENTERED_TIMELINES} before its
   * position counts in an election, or it is promoted.
   */
  public static boolean needsRestart(WalEnd end) {
    return !end.unentered().isEmpty();
  }

  /**
   * Whether a standby can follow without a scan of its WAL, because it is on the leader's timeline.
   *
   * @param replayed empty if it is not known, or if a later timeline has a history file
   */
  public static boolean followsWithoutScan(
      Optional<Position> replayed, Optional<ClusterRecord> record) {
    return replayed.isPresent()
        && record.isPresent()
        && replayed.get().timeline() == record.get().timeline();
  }

  /**
   * The repairs before a standby follows an upstream. Most failovers need none.
   *
   * @param record describes the upstream's history, if that is known
   */
  public static List<Repair> beforeFollowing(WalEnd end, Optional<ClusterRecord> record) {
    var abandonsRecord = end.maySkipSegment(record);
    if (!abandonsRecord && !end.mayTargetAbandonedTimeline(record)) {
      return List.of();
    }
    var repairs = new ArrayList<Repair>();
    if (needsRestart(end)) {
      repairs.add(Repair.LEAVE_UNENTERED_TIMELINES);
    }
    if (abandonsRecord) {
      repairs.add(Repair.ABANDON_INCOMPLETE_RECORD);
    }
    return List.copyOf(repairs);
  }

  /**
   * Whether a fenced candidate needs {@link Repair#ABANDON_INCOMPLETE_RECORD} before it fetches WAL
   * up to {@code until}. A later timeline may fork before the end of that record.
   */
  public static boolean abandonsRecordBeforeFetch(Position own, Position until) {
    return until.timeline() > own.timeline();
  }

  /**
   * Whether {@link #beforeFollowing} is asked again for a standby that does not stream although it
   * has not diverged. Its upstream may have changed timelines after it was followed.
   *
   * @param stall since when replay has not advanced, if that has been noted
   */
  public static boolean checksAgain(
      WalCompared compared, boolean hasUpstream, Optional<Stall> stall, Duration now) {
    // A fence would interrupt a standby that is catching up from the archive.
    if (stall.isPresent() && !stall.get().hasLasted(STALLED_AFTER, now)) {
      return false;
    }
    return hasUpstream && compared.rejoin() == Rejoin.FOLLOW && compared.obstacle().isEmpty();
  }
}
