package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.Optional;

/**
 * One node's part in the election. Only {@code voter} survives a crash.
 *
 * @param silentUntil a voter that has restarted may have granted a lease it does not remember
 * @param fencing a ballot that is promised as soon as PostgreSQL is fenced for it
 * @param unfencedTerm up to this one nothing is promised any more: an order to fence was taken
 *     back, and what is still said to have been done for it is no fence
 * @param highestTerm the highest term seen in any message
 * @param rounds how many pre-votes this node has begun
 */
public record ElectionState(
    VoterState voter,
    Grant grant,
    Duration silentUntil,
    LocalPostgres local,
    LeaderContact hearing,
    Suspicion suspicion,
    Optional<Fencing> fencing,
    long unfencedTerm,
    long highestTerm,
    long rounds,
    ElectionRole standing,
    AddressLease address,
    Latency latency) {

  /** What is to be promised. */
  public record Fencing(Ballot ballot) {}

  /** See {@link Latency#saveTime}. */
  public ElectionState withSaveTime(Duration time) {
    var timed =
        new Latency(
            latency.rounds(), latency.allowance(), latency.grownAt(), time, latency.timedOut());
    return new ElectionState(
        voter,
        grant,
        silentUntil,
        local,
        hearing,
        suspicion,
        fencing,
        unfencedTerm,
        highestTerm,
        rounds,
        standing,
        address,
        timed);
  }
}
