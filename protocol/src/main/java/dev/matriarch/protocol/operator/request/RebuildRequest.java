package dev.matriarch.protocol.operator.request;

/**
 * Asks a member to reinitialize its data from the leader.
 *
 * @param force cancel a long operation that is in progress
 * @param details whether the answer has a second line about the data directory that is kept
 */
public record RebuildRequest(boolean force, boolean details) implements OperatorRequest {}
