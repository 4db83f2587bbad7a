package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotCopies;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a node remembers about logical replication slots.
 *
 * @param isOutranked under the last leader, another standby had logical slots that this one lacks,
 *     or was fitter for the duties of a primary
 * @param yieldsUntil while there is no leader: until when such standbys go first
 * @param holders those of them that had more slots, and have not been ruled out as candidates
 * @param awaitsHolderUntil while there is no leader and a holder is reachable: until when it goes
 *     first
 */
public record SlotWatch(
    SlotCopies copies,
    SlotSettings.Copying copying,
    boolean isOutranked,
    Optional<Duration> yieldsUntil,
    Set<NodeId> holders,
    Optional<Duration> awaitsHolderUntil) {
  public static final SlotWatch NONE =
      new SlotWatch(
          SlotCopies.NONE,
          SlotSettings.Copying.NONE,
          false,
          Optional.empty(),
          Set.of(),
          Optional.empty());

  public SlotWatch {
    holders = OrderedCopy.set(holders);
  }

  /** Whether the preferred standbys have had their time. */
  public boolean hasWaited(Duration now) {
    return Stream.concat(yieldsUntil.stream(), awaitsHolderUntil.stream())
        .max(Duration::compareTo)
        .filter(it -> now.compareTo(it) >= 0)
        .isPresent();
  }
}
