package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * Tells a member that has lost the primary from a cluster that has lost it. The first should give
 * up its clients; in the second case they wait for the failover.
 */
public record PrimaryContact(NodeView view) {

  /**
   * The server of the last known leader, while there is a reason to test connections to it. A
   * silent agent alone proves nothing about its PostgreSQL.
   */
  public Optional<Endpoint> inDoubt() {
    return lastLeader()
        .filter(it -> !it.equals(view.self().node()))
        .flatMap(this::lastStatus)
        .filter(it -> it.state() == PgState.RUNNING)
        .filter(it ->
            view.leader().isEmpty() || !hears(it.node()) || Access.fails(view.self(), it.node()))
        .flatMap(MemberStatus::postgres);
  }

  /**
   * Whether this member cannot get to the primary, and no failover will change that: another member
   * does get to it, or this one is in a minority.
   */
  public boolean isCutOff() {
    return lastLeader()
        .filter(leader ->
            leader.equals(view.self().node())
                ? !view.holdsLease() && !view.pause() && hasLostMajority()
                : view.detail().missesPrimary() && (hasLostMajority() || othersReach(leader)))
        .isPresent();
  }

  /** Whether there is no primary to stream from, and this member can expect a new one. */
  public boolean awaitsFailover() {
    return !hasRunningPrimary() && view.record().isPresent() && hasMajority();
  }

  /** Whether this standby has been failing to stream from a primary that is running. */
  public boolean isStuck() {
    var self = view.self();
    return self.role() == PgRole.REPLICA
        && self.state() == PgState.RUNNING
        && !self.replicates()
        && self.trouble().isPresent()
        && hasRunningPrimary();
  }

  private boolean hasRunningPrimary() {
    return view.leader()
        .filter(this::hears)
        .flatMap(this::lastStatus)
        .filter(it -> it.state() == PgState.RUNNING && it.role() != PgRole.REPLICA)
        .isPresent();
  }

  private boolean othersReach(NodeId leader) {
    return view.members().values().stream()
        .filter(it -> !it.node().equals(view.self().node()) && hears(it.node()))
        .anyMatch(it -> Access.works(it, leader));
  }

  /** An agent that has just started has not heard the others yet, and has lost nothing. */
  private boolean hasLostMajority() {
    return !hasMajority()
        && (view.store().isPresent()
            || view.unreachable().values().stream().anyMatch(it -> it.last().isPresent()));
  }

  private boolean hasMajority() {
    if (view.store().isPresent()) {
      return view.store().get().failure().isEmpty();
    }
    return view.record()
        .map(ClusterRecord::voters)
        .filter(it -> it.stores().keySet().stream().filter(this::hears).count() >= it.majority())
        .isPresent();
  }

  private Optional<NodeId> lastLeader() {
    return view.leader().or(() -> view.record().flatMap(ClusterRecord::elected));
  }

  private boolean hears(NodeId member) {
    return view.members().containsKey(member) && !view.unreachable().containsKey(member);
  }

  private Optional<MemberStatus> lastStatus(NodeId member) {
    return Optional.ofNullable(view.members().get(member))
        .or(() -> Optional.ofNullable(view.unreachable().get(member)).flatMap(Silence::last));
  }
}
