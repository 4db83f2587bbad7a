package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.Position;

/**
 * WAL that was copied out of the data directory before a rewind. While the copy exists, the member
 * confirms no commit and does not lead.
 *
 * @param incarnation the ID of the data that it was copied from
 * @param end the last position that this data had in common with the leader's history. No later WAL
 *     of it was acknowledged
 */
public record KeptWal(long incarnation, Position end) {}
