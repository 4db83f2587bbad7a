package dev.matriarch.protocol.record;

import java.util.Optional;
import java.util.Set;

/**
 * How a cluster goes on that has lost a majority of its voters for good: with one survivor, which
 * the others that are left, and new ones, join.
 *
 * <p>Its terms are beyond all that came before. Whoever has heard of such a term, and has no record
 * of the recovered cluster, does not stand; so voters that return after all cannot go on as if
 * nothing had happened, but get the new record and follow.
 */
public final class MajorityRecovery {
  private static final long TERMS = 1_000_000_000L;

  /**
   * The lost majority may have had leaders that the survivor has not heard of: their timelines are
   * not begun again.
   */
  private static final int TIMELINES = 20;

  private MajorityRecovery() {}

  /** How often the cluster had been recovered in this term. */
  public static long count(long term) {
    return term / TERMS;
  }

  /** Whether a record is the first of a recovered cluster. */
  public static boolean isBegunBy(ClusterRecord record) {
    return record.term() > 0 && record.term() % TERMS == 0;
  }

  /**
   * What the survivor goes on with. It votes alone, and commits need nobody else at first.
   *
   * @throws IllegalArgumentException if it knows of no cluster
   */
  public static VoterState of(VoterState survivor) {
    var record =
        survivor
            .record()
            .filter(it -> it.systemIdentifier().isPresent())
            .orElseThrow(() -> new IllegalArgumentException("it has no cluster record"));
    var newest = Math.max(survivor.promised().term(), record.term());
    var ballot = new Ballot((count(newest) + 1) * TERMS, survivor.node(), survivor.store());
    var alone = VoterSet.ofUnheard(Set.of()).with(survivor.voter());

    var recovered =
        record
            .resumed() // somebody wants a leader
            .withVoters(alone, Optional.empty())
            .withSync(Optional.empty()) // its leader makes a new set, as in a new cluster
            .withTimeline(record.timeline() + TIMELINES)
            .inCare(ballot.term());
    return survivor.accepting(new VersionedRecord(new Version(ballot, 1), recovered)).fenced(false);
  }
}
