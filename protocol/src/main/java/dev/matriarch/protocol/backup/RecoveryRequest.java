package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.util.Optional;

/**
 * What to recover from a stanza.
 *
 * @param timeline overrides the choice of the timeline for a new cluster
 * @param stopsAtHole the operator accepts the loss of all WAL after a missing segment
 * @param allowsDamage the operator accepts a backup with invalid page checksums
 */
public record RecoveryRequest(
    RestoreTarget target, Optional<Integer> timeline, boolean stopsAtHole, boolean allowsDamage) {
  public static final RecoveryRequest LATEST =
      new RecoveryRequest(new RestoreTarget.Latest(), Optional.empty(), false, false);
}
