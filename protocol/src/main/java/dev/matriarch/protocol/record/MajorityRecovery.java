package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.NodeId;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Gatherers;

/**
 * Recovers a cluster that has permanently lost a majority of its voters. One survivor becomes the
 * only voter, and the remaining and new members join it.
 *
 * <p>Each recovery starts a new range of terms, far above all earlier ones. A node that has seen
 * such a term does not campaign until it has a record of the recovered cluster. Lost voters that
 * return therefore follow the new leader instead of reviving the old record. The revisions of the
 * member list enter the same range, so that they also answer a survivor that they had removed.
 */
public final class MajorityRecovery {
  private static final long TERMS_PER_RECOVERY = 1_000_000_000L;

  /**
   * The timeline numbers to skip. The lost majority may have used some that the survivor does not
   * know of.
   */
  private static final int SKIPPED_TIMELINES = 20;

  private MajorityRecovery() {}

  /** The number of recoveries up to this term. */
  public static long count(long term) {
    return term / TERMS_PER_RECOVERY;
  }

  /** The first term of the range that this one is in. */
  public static long firstTerm(long term) {
    return count(term) * TERMS_PER_RECOVERY;
  }

  /** Whether a record is the first of a recovered cluster. */
  public static boolean isBegunBy(ClusterRecord record) {
    return record.term() > 0 && record.term() % TERMS_PER_RECOVERY == 0;
  }

  /** The last elected leader, unless a recovery has since declared it lost. */
  public static Optional<NodeId> lastLeader(ClusterRecord record) {
    var isBeforeRecovery =
        !record.history().isEmpty()
            && count(record.history().getLast().term()) < count(record.term());
    return record.elected().filter(it -> !isBeforeRecovery || record.voterNodes().contains(it));
  }

  /**
   * Whether a recovery has skipped this timeline, and no later leader has continued it. Only lost
   * members can be on it, and the operator has given up their commits.
   */
  static boolean hasAbandoned(ClusterRecord record, int timeline) {
    var history = record.history();
    return history.stream().noneMatch(it -> it.parent().equals(Optional.of(timeline)))
        && history.stream()
            .gather(Gatherers.windowSliding(2))
            .anyMatch(it ->
                count(it.getFirst().term()) < count(it.getLast().term())
                    && it.getFirst().timeline() < timeline
                    && timeline < it.getLast().timeline());
  }

  /** Whether a member list is the first of a recovered cluster. */
  static boolean isBegunBy(MemberList list) {
    return count(list.revision()) > 0 && list.revision() % TERMS_PER_RECOVERY == 1;
  }

  /**
   * The record from which this member can recover the cluster. With neither data nor a recorded
   * system identifier it has none, because it would initialize an empty database.
   */
  public static Optional<ClusterRecord> usableRecord(VoterState survivor, boolean hasData) {
    return survivor.record().filter(it -> hasData || it.systemIdentifier().isPresent());
  }

  /**
   * The survivor's new state: it is the only voter, and there is no synchronous set.
   *
   * @param members as its agent would start with them
   * @throws IllegalArgumentException if it has no cluster record
   */
  public static VoterState of(VoterState survivor, KnownMembers members) {
    var record =
        survivor
            .record()
            .orElseThrow(() -> new IllegalArgumentException("it has no cluster record"));
    var list = members.withRecord(record, false).list();
    var listed = new TreeMap<>(list.addresses());
    listed.put(survivor.node(), Objects.requireNonNull(members.file().get(survivor.node())));
    var newest = Math.max(Math.max(survivor.promised().term(), record.term()), list.revision());
    var ballot =
        new Ballot((count(newest) + 1) * TERMS_PER_RECOVERY, survivor.node(), survivor.store());
    var alone = VoterSet.withUnknownStores(Set.of()).with(survivor.voter());

    var recovered =
        record
            .resumed() // a pause would prevent the election
            .withVoters(alone, Optional.empty())
            .withSync(Optional.empty()) // the next leader builds a new set
            .withTimeline(record.timeline() + SKIPPED_TIMELINES)
            .withMembers(list.next(listed, ballot.term()))
            .withoutLeader(ballot.term());
    return survivor.accepting(new VersionedRecord(new Version(ballot, 1), recovered)).fenced(false);
  }
}
