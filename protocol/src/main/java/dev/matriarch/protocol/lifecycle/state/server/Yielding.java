package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * What a member remembers in order to let a preferred candidate go first.
 *
 * @param to the preferred member; while there is one, this member does not campaign
 * @param observed the last status with a WAL position of each possible candidate, and its own
 * @param outage why clients cannot use the local server. An election disturbs the test connections,
 *     so their verdict under the last leader stands until the next one
 * @param headStartEnd while there is no leader: when a preferred member should have won
 * @param stoppedLeader the last leader, from a stop of the cluster until the election after it
 */
@RecordBuilder
public record Yielding(
    Optional<NodeId> to,
    Map<NodeId, MemberStatus> observed,
    Optional<String> outage,
    Optional<Duration> headStartEnd,
    Optional<NodeId> stoppedLeader)
    implements YieldingBuilder.With {

  public static final Yielding NONE =
      new Yielding(
          Optional.empty(), Map.of(), Optional.empty(), Optional.empty(), Optional.empty());
}
