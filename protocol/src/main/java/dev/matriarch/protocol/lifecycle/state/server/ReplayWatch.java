package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Optional;

/**
 * What a standby with a replay backlog remembers for a failover.
 *
 * @param faster a standby that would accept writes sooner, as it was when they were compared
 * @param yieldsUntil while there is no leader: until when such a standby goes first
 */
public record ReplayWatch(Optional<MemberStatus> faster, Optional<Duration> yieldsUntil) {

  public static final ReplayWatch NONE = new ReplayWatch(Optional.empty(), Optional.empty());
}
