package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Optional;

/**
 * Tells a member that has lost the primary from a cluster that has lost it. The first should give
 * up its clients; in the second case they wait for the failover.
 */
public record PrimaryContact(NodeView view) {
  /** The doubt begins after 2 s of silence, so this outlasts a network outage of 3 s. */
  private static final Duration CONFIRMED_AFTER = Duration.ofSeconds(4);

  /** By then the other members have repeated their test connections, and reported the result. */
  private static final Duration RETESTED_AFTER = Duration.ofSeconds(8);

  /**
   * What the agent remembers beyond one view.
   *
   * @param missedFor how long connections to the server {@link #inDoubt} have been failing
   * @param followed whether the local standby was streaming when a primary was last running
   * @param lag for how long the local standby has been behind the leader
   */
  public record History(Duration missedFor, boolean followed, Duration lag) {
    public static final History NONE = new History(Duration.ZERO, false, Duration.ZERO);
  }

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
   * Whether this member cannot get to the primary, and no failover will change that: the primary is
   * alive, or this member is in a minority.
   */
  public boolean isCutOff() {
    return lastLeader()
        .filter(leader ->
            leader.equals(view.self().node())
                ? !view.holdsLease() && !view.pause() && hasLostMajority()
                : hasMissedFor(CONFIRMED_AFTER)
                    && (hasLostMajority() || isAlive(leader) || othersReach(leader)))
        .isPresent();
  }

  /** Whether this standby has streamed until the primary was lost, and can expect a new one. */
  public boolean awaitsFailover() {
    return view.detail().primary().followed() && !hasRunningPrimary() && hasMajority();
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

  public boolean hasRunningPrimary() {
    return view.leader()
        .filter(this::hears)
        .flatMap(this::lastStatus)
        .filter(it -> it.state() == PgState.RUNNING && it.role() != PgRole.REPLICA)
        .isPresent();
  }

  /** The history is one decision old, and may be about the previous leader. */
  private boolean hasMissedFor(Duration time) {
    return inDoubt().isPresent() && view.detail().primary().missedFor().compareTo(time) >= 0;
  }

  /** In etcd, the status of a dead leader stays until its key expires, so it is no proof alone. */
  private boolean isAlive(NodeId leader) {
    return hasRunningPrimary()
        && (view.store().isEmpty()
            || view.self().trouble().isPresent()
            || lastStatus(leader).filter(it -> Access.fails(it, view.self().node())).isPresent());
  }

  private boolean othersReach(NodeId leader) {
    var reportDelay = view.store().isPresent() ? view.settings().loopWait() : Duration.ZERO;
    return hasMissedFor(RETESTED_AFTER.plus(reportDelay))
        && view.members().values().stream()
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
