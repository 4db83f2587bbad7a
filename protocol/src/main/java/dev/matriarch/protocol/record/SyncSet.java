package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Set;

/**
 * The synchronous set: a commit is acknowledged once it is on {@code copies} of the members.
 *
 * @param members the data directories, including the leader's
 * @param copies the write quorum, including the leader; 1 only if the leader is the only member
 */
public record SyncSet(Set<Incarnation> members, int copies) {
  /**
   * @throws IllegalArgumentException if {@code copies} is not possible with these members
   */
  public SyncSet {
    members = OrderedCopy.set(members);
    var possible = members.size() == 1 ? copies == 1 : copies >= 2 && copies <= members.size();
    if (!possible) {
      throw new IllegalArgumentException(
          "%d copies on %d members".formatted(copies, members.size()));
    }
  }

  /** Whether it contains any data directory of {@code node}. */
  public boolean names(NodeId node) {
    return members.stream().anyMatch(it -> it.node().equals(node));
  }

  /** Whether every commit needs a confirmation from this standby. */
  public boolean needs(Incarnation standby) {
    return copies == members.size() && members.contains(standby);
  }

  /** The smallest number of members that always includes a copy of each acknowledged commit. */
  @JsonIgnore
  public int readQuorum() {
    return members.size() - copies + 1;
  }
}
