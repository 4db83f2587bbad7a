package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.Optional;

/**
 * WAL that as many standbys have confirmed as a commit waits for.
 *
 * @param term of the leader that observed it
 * @param position the end of a complete record on that leader's timeline
 */
public record Confirmed(long term, Position position) {

  /** A lower position of a later term does not replace a higher one: a standby has lost WAL. */
  static Optional<Confirmed> higher(Optional<Confirmed> one, Optional<Confirmed> other) {
    return one.isEmpty() || other.filter(one.get()::isBelow).isPresent() ? other : one;
  }

  private boolean isBelow(Confirmed other) {
    var order = Long.compare(MajorityRecovery.count(term), MajorityRecovery.count(other.term));
    return order == 0 ? position.compareTo(other.position) < 0 : order < 0;
  }

  /** False once an operator has replaced the data, or recovered the cluster without a majority. */
  public boolean isOfData(ClusterRecord record) {
    return MajorityRecovery.count(term) == MajorityRecovery.count(record.term())
        && record.isInGeneration(position.timeline());
  }

  /**
   * Whether a successor of the record's leader needs this WAL. After a forced or asynchronous
   * failover that gave it up, the record's timeline forks before it.
   */
  public boolean isRequiredBy(ClusterRecord record) {
    return record.sync().isPresent()
        && isOfData(record)
        && (position.timeline() == record.timeline()
            || WalLoss.fork(position.timeline(), record.timeline(), record.history())
                .filter(it -> it.compareTo(position.lsn()) >= 0)
                .isPresent());
  }
}
