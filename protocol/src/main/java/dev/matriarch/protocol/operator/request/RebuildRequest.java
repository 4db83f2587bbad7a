package dev.matriarch.protocol.operator.request;

/**
 * This member's data are to be copied from the leader anew.
 *
 * @param force also if another long piece of work is under way, which is ended for it
 * @param details whether the answer has a second line about the data directory that is kept
 */
public record RebuildRequest(boolean force, boolean details) implements OperatorRequest {}
