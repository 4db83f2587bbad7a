package dev.matriarch.protocol.operator.request;

import dev.matriarch.protocol.model.NodeId;

/**
 * Asks the leader to remove a member from the voters permanently.
 *
 * @param member its agent must be stopped, or it would become a voter again
 */
public record RemovalRequest(NodeId member) implements OperatorRequest {}
