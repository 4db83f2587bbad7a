package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.record.Voter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The right to hold the virtual IP addresses. It is renewed by the same heartbeats as the leader
 * lease, but lasts only for {@code suspicion}, so it has about expired when a successor is elected.
 *
 * @param startedAt when the agent started; it may have forgotten an earlier grant
 * @param grant the grant that this voter has made
 * @param granted on a leader, for each voter the send time of the last heartbeat that it granted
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
