package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.VoterState;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * The state of one node's election machine. Only {@code voter} survives a crash.
 *
 * @param quietUntil the end of the quiet period after a restart, in which the voter honors a grant
 *     that it may have forgotten
 * @param fencing the ballot to promise as soon as PostgreSQL is fenced for it
 * @param unfencedTerm the last term whose fence request was withdrawn. No term up to it is
 *     promised, because a late report of that fence would no longer be true
 * @param highestTerm the highest term seen in any message
 * @param rounds how many pre-votes this node has begun
 * @param lateRound the prepare or accept round that has timed out, while an answer may complete it
 */
@RecordBuilder
public record ElectionState(
    VoterState voter,
    Grant grant,
    Duration quietUntil,
    LocalPostgres local,
    LeaderContact leaderContact,
    Suspicion suspicion,
    Optional<Fencing> fencing,
    long unfencedTerm,
    long highestTerm,
    long rounds,
    ElectionRole role,
    AddressLease address,
    Latency latency,
    Optional<ElectionRole> lateRound)
    implements ElectionStateBuilder.With {

  /** A ballot that is waiting for the fence. */
  public record Fencing(Ballot ballot) {}

  /** See {@link Latency#saveTime}. */
  public ElectionState withSaveTime(Duration time) {
    var timed = new Latency(latency.rounds(), latency.allowance(), latency.grownAt(), time);
    return withLatency(timed);
  }
}
