package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.fence.StandbyFence.Result;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.postgres.wal.WalRepair;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.repair.Repair;
import dev.matriarch.protocol.repair.RunningStandbyRules;
import dev.matriarch.protocol.repair.WalEnd;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Scans the WAL of a running standby, and performs the repairs that {@link
 * RunningStandbyRules#beforeFollowing} chooses.
 */
public record FollowRepair(List<Repair> repairs) {
  /**
   * Empty if nothing is needed, as in most failovers.
   *
   * @param replayed saves reading the WAL before it; its timeline may be outdated
   * @param record describes the upstream's history, if that is known
   */
  public static Optional<FollowRepair> needed(
      Path dataDir, Optional<Position> replayed, Optional<ClusterRecord> record) {
    var files = new WalFiles(dataDir);
    var from = replayed.filter(it -> !files.hasTimelineAfter(it.timeline()));
    if (RunningStandbyRules.followsWithoutScan(from, record)) {
      return Optional.empty();
    }
    WalEnd end;
    try {
      end = files.end(from);
    } catch (IOException e) {
      return Optional.empty(); // data that is not consistent needs the rest of its last record
    }
    var repairs = RunningStandbyRules.beforeFollowing(end, record);
    return repairs.isEmpty() ? Optional.empty() : Optional.of(new FollowRepair(repairs));
  }

  /** Fences the standby, which leaves unentered timelines, and then repairs it. */
  public Outcome run(StandbyFence fence, StandbyFence.Limits limits) {
    return switch (fence.fence(limits)) {
      case Result.NotFenced(var why) -> new Outcome.Failed(why);
      case Result.WithoutPosition(var why, _) -> new Outcome.Failed(why);
      case Result.Fenced fenced ->
          repairs.contains(Repair.ABANDON_INCOMPLETE_RECORD)
              ? new WalRepair(fence.target().dataDir())
                  .abandonIncompleteRecord(Optional.of(fenced.position()))
              : new Outcome.Done("repaired");
    };
  }
}
