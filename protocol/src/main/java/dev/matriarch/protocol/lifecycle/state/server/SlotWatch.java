package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotCopies;
import java.time.Duration;
import java.util.Optional;

/**
 * What a node remembers about logical replication slots.
 *
 * @param isOutranked under the last leader, another standby had logical slots that this one lacks,
 *     or was fitter for the duties of a primary
 * @param yieldsUntil while there is no leader: until when such standbys go first
 */
public record SlotWatch(
    SlotCopies copies,
    SlotSettings.Copying copying,
    boolean isOutranked,
    Optional<Duration> yieldsUntil) {
  public static final SlotWatch NONE =
      new SlotWatch(SlotCopies.NONE, SlotSettings.Copying.NONE, false, Optional.empty());
}
