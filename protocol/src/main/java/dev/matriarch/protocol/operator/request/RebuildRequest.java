package dev.matriarch.protocol.operator.request;

/**
 * Asks a member to reinitialize its data from the leader.
 *
 * @param force cancel a long operation that is in progress
 * @param details whether the answer has a second line about the data directory that is kept
 * @param delta overwrite the data with the last good backup instead
 * @param fromLeader do not restore a backup, whatever the settings say
 */
public record RebuildRequest(boolean force, boolean details, boolean delta, boolean fromLeader)
    implements OperatorRequest {}
