package dev.matriarch.postgres.wal;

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
 * @param position the end of the last complete record that a start after {@link WalRepair} reaches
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
  public boolean maySkipSegment(Optional<ClusterRecord> record) {
    return awaited.isPresent()
        && record
            .filter(
                it -> Divergence.isRuledOut(new Position(position.timeline(), awaited.get()), it))
            .filter(it -> it.timeline() > position.timeline() || unentered.isEmpty())
            .isEmpty();
  }

  /**
   * Whether a running server may be recovering toward a timeline that the leader's does not descend
   * from. It accepts only descendants of that timeline until it is restarted.
   */
  public boolean mayTargetAbandonedTimeline(Optional<ClusterRecord> record) {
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
