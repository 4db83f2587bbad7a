package dev.matriarch.protocol.operator.request;

/**
 * Asks the cluster to leave etcd and use the built-in election.
 *
 * @param begins false to query only the progress, which any member can report
 */
public record LeaveEtcdRequest(boolean begins) implements OperatorRequest {}
