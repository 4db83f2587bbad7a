package dev.matriarch.protocol.repair;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.List;
import java.util.Optional;

/**
 * How the WAL in {@code pg_wal} ends.
 *
 * <p>Example: the last complete record on timeline 1 ends at 0/2FFFF00. The next record would end
 * at 0/3000400, but only the segment up to 0/3000000 has arrived. These three LSNs are {@code
 * position}, {@code awaited} and {@code arrived}. If {@code 00000002.history} has also arrived,
 * {@code unentered} is [2].
 *
 * @param position the end of the last complete record that a start after the repairs reaches
 * @param arrived how far an incomplete record after it is present; no record ends in between
 * @param awaited where that record would end, if replay will wait for its rest in a later segment
 * @param unentered the later timelines that have a history file, but no complete record
 */
public record WalEnd(
    Position position, Lsn arrived, Optional<Lsn> awaited, List<Integer> unentered) {

  /** Whether every record that ends at or before {@code other} is present. */
  public boolean covers(Position other) {
    return new Position(position.timeline(), arrived).compareTo(other) >= 0;
  }

  /**
   * Whether replay may wait for a record that the upstream never completes. It would then request
   * the new timeline from a later segment, and confirm WAL beyond one that it has never received.
   */
  boolean maySkipSegment(Optional<ClusterRecord> record) {
    if (awaited.isEmpty()) {
      return false;
    }
    if (record.isEmpty()) {
      return true;
    }
    // A later timeline than the record's shows that the record is outdated.
    if (!unentered.isEmpty() && record.get().timeline() <= position.timeline()) {
      return true;
    }
    return !Divergence.isRuledOut(new Position(position.timeline(), awaited.get()), record.get());
  }

  /**
   * Whether a running server may be recovering toward a timeline that the leader's does not descend
   * from. It accepts only descendants of that timeline until it is restarted.
   */
  boolean mayTargetAbandonedTimeline(Optional<ClusterRecord> record) {
    for (int timeline : unentered) {
      if (record.isEmpty()
          || (timeline < record.get().timeline()
              && WalLoss.fork(timeline, record.get().timeline(), record.get().history())
                  .isEmpty())) {
        return true;
      }
    }
    return false;
  }
}
