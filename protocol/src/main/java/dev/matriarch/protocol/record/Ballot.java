package dev.matriarch.protocol.record;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.NodeId;
import java.util.Comparator;
import java.util.Optional;

/**
 * Identifies one campaign, like a Paxos proposal number. A voter promises each term to only one
 * candidate, so a term has at most one leader.
 *
 * @param term 1 or more; 0 only in {@link #NONE}
 * @param store the ID of the candidate's voter state file. A node that has lost the file does not
 *     know which ballots it has used, and the new ID keeps it from reusing one
 * @param heirOf the previous leader, if the candidate takes over as its named successor without a
 *     prepare phase. Such a ballot sorts below the others of its term: another node may win that
 *     term with promises, unaware of the successor's record, and its record must prevail
 */
public record Ballot(
    long term, NodeId candidate, StoreId store, @JsonInclude(NON_ABSENT) Optional<NodeId> heirOf)
    implements Comparable<Ballot> {
  /** Below every real ballot. */
  public static final Ballot NONE = new Ballot(0, new NodeId("-"), StoreId.UNKNOWN);

  private static final Comparator<Ballot> ORDER =
      Comparator.comparingLong(Ballot::term)
          .thenComparing(it -> it.heirOf().isEmpty())
          .thenComparing(Ballot::candidate)
          .thenComparing(it -> it.store().value());

  /** The ballot of an ordinary election. */
  public Ballot(long term, NodeId candidate, StoreId store) {
    this(term, candidate, store, Optional.empty());
  }

  public Ballot asSuccessorOf(NodeId leader) {
    return new Ballot(term, candidate, store, Optional.of(leader));
  }

  @JsonIgnore
  public boolean isAbove(Ballot other) {
    return compareTo(other) > 0;
  }

  @Override
  public int compareTo(Ballot other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return term + "/" + candidate;
  }
}
