package dev.matriarch.persistence.file;

import dev.matriarch.protocol.record.VoterState;

/**
 * The voter state as it is on disk.
 *
 * @param revision starts at 1, and increases with each write
 */
public record Stored(long revision, VoterState state) {}
