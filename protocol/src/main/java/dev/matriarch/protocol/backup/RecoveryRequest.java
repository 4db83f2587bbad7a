package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.util.Optional;

/**
 * What a new cluster is to recover from a stanza.
 *
 * @param timeline overrides the choice of the timeline
 * @param stopsAtHole the operator accepts the loss of all WAL after a missing segment
 * @param allowsDamage the operator accepts a backup with invalid page checksums
 */
public record RecoveryRequest(
    RestoreTarget target, Optional<Integer> timeline, boolean stopsAtHole, boolean allowsDamage) {}
