package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Optional;

/**
 * What the REST API reports about a member that uses etcd.
 *
 * @param couldLead whether other candidates should defer to it if it has more WAL
 * @param rival whether Patroni members, which compare bare LSNs, should consider it
 * @param unbound whether its primary may run without a lease, because the cluster is paused
 * @param failsafe whether failsafe mode is on
 * @param failsafeActive whether the leader currently depends on failsafe mode
 * @param failsafeMembers the content of the failsafe key, if known
 */
public record EtcdFacts(
    boolean couldLead,
    boolean rival,
    boolean unbound,
    boolean failsafe,
    boolean failsafeActive,
    Optional<Map<NodeId, String>> failsafeMembers,
    Continuity continuity) {}
