package dev.matriarch.protocol.status.server;

import dev.matriarch.protocol.model.Lsn;
import java.util.Optional;

/**
 * A standby's replication progress, from a single observation.
 *
 * @param received the end of received WAL
 * @param replayed the end of replayed WAL
 * @param leaderEnd the end of the leader's WAL at that time, if known
 */
public record Progress(Optional<Lsn> received, Optional<Lsn> replayed, Optional<Lsn> leaderEnd) {}
