package dev.matriarch.protocol.status.etcd;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;

/**
 * An unplanned change of the leader to a member that runs Patroni, which does not report it.
 *
 * @param at when this agent saw it, on the host's clock since boot
 */
public record PatroniFailover(NodeId from, NodeId to, Duration at) {}
