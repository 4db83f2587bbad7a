package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Optional;
import java.util.Set;

/**
 * What a member's test connections have shown.
 *
 * @param reaches the members whose PostgreSQL accepted its last TCP connection
 * @param misses those whose PostgreSQL did not, although it was running
 * @param admits its own server accepted the last login
 * @param unstable its primary has crashed a moment ago
 */
public record Access(Set<NodeId> reaches, Set<NodeId> misses, boolean admits, boolean unstable) {

  public Access {
    reaches = OrderedCopy.set(reaches);
    misses = OrderedCopy.set(misses);
  }

  /** Empty for Patroni, and before the first test. */
  public static Optional<Access> of(MemberStatus member) {
    return member.ability().flatMap(Ability::access);
  }

  public static boolean works(MemberStatus from, NodeId to) {
    return of(from).filter(it -> it.reaches.contains(to)).isPresent();
  }

  public static boolean fails(MemberStatus from, NodeId to) {
    return of(from).filter(it -> it.misses.contains(to)).isPresent();
  }
}
