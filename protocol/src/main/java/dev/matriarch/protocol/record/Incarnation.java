package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.model.NodeId;

/**
 * The identity of a data directory. A recreated or rolled-back directory is a new incarnation,
 * because it may lack commits that the old one confirmed.
 *
 * <p>The keys in etcd identify members only by name, as Patroni does. With etcd, all data
 * directories of a member are therefore one incarnation, which a {@link #COPY} joins only once it
 * has caught up with a leader.
 *
 * @param number random, or {@link #OF_MEMBER}
 */
public record Incarnation(NodeId node, long number) {
  /** Matches any data directory of the member. The value is "member" in ASCII. */
  public static final long OF_MEMBER = 0x6D65_6D62_6572L;

  /** With etcd, stands for cloned or restored data without an ID. The value is "copy" in ASCII. */
  public static final long COPY = 0x636F_7079L;

  /** Whether the number that a data directory reports is an ID. */
  public static boolean isAssigned(long number) {
    return number != 0 && number != COPY;
  }

  public static Incarnation ofMember(NodeId node) {
    return new Incarnation(node, OF_MEMBER);
  }

  @JsonIgnore
  public boolean isOfMember() {
    return number == OF_MEMBER;
  }
}
