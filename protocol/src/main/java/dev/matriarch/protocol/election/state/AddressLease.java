package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.record.Voter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The right to hold the virtual IP addresses. It is renewed by the same heartbeats as the leader
 * lease, but lasts only for {@code suspicion}, so it has about expired when a successor is elected.
 *
 * @param startedAt a voter that has restarted may have made a grant that it does not remember
 * @param grant this voter's
 * @param granted on a leader, for each voter when the last heartbeat that it granted was sent
 * @param until on a leader, the end of the right; empty if no majority has granted it
 */
public record AddressLease(
    Duration startedAt, Grant grant, Map<Voter, Duration> granted, Optional<Duration> until) {
  public static AddressLease since(Duration now) {
    return new AddressLease(now, Grant.NONE, Map.of(), Optional.empty());
  }

  public AddressLease with(Grant next) {
    return new AddressLease(startedAt, next, granted, until);
  }

  public AddressLease with(Map<Voter, Duration> by, Optional<Duration> end) {
    return new AddressLease(startedAt, grant, by, end);
  }
}
