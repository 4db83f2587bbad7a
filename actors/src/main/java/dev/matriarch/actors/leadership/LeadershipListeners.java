package dev.matriarch.actors.leadership;

import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.failover.Failover;
import java.util.SortedMap;
import java.util.function.Consumer;

/**
 * Where the built-in election or etcd reports to. The consumers only send a message.
 *
 * @param leadership receives every change of leadership, and every renewal of this member's lease
 * @param failovers receives each failover that this member wins, before {@code leadership} does
 * @param members receives the status of all reachable members
 * @param muted receives the reason if this member stops voting
 * @param silent is set to the unreachable members
 */
public record LeadershipListeners(
    Consumer<ElectionView> leadership,
    Consumer<Failover> failovers,
    Consumer<SortedMap<NodeId, MemberStatus>> members,
    Consumer<String> muted,
    Latest<SortedMap<NodeId, Silence>> silent) {}
