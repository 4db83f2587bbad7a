package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import java.util.Optional;

/**
 * WAL that a standby needs next, but that the leader has removed. The standby cannot catch up by
 * streaming.
 *
 * @param from the end of the standby's WAL, all of which is replayed
 * @param to the oldest WAL that the leader still has
 */
public record WalGap(Lsn from, Lsn to) {
  /** The gap between the positions, or empty if there is none. */
  public static Optional<WalGap> between(Lsn from, Lsn to) {
    return from.compareTo(to) < 0 ? Optional.of(new WalGap(from, to)) : Optional.empty();
  }

  /**
   * Whether to clone the standby or leave it as it is.
   *
   * @param isNewCopy the data was cloned and has not streamed since. Another clone would fail in
   *     the same way, and each one leaves an old data directory on the disk
   */
  public Rejoin rejoin(boolean isNewCopy) {
    return isNewCopy ? Rejoin.FOLLOW : Rejoin.CLONE;
  }

  /** For the log. */
  public String text(boolean isNewCopy) {
    var what =
        "cannot follow the leader: the local WAL ends at %s, and the leader has removed the WAL before %s"
            .formatted(from, to);
    return isNewCopy
        ? what
            + ". A new base backup would fail in the same way. Retain more WAL with use_slots or"
            + " wal_keep_size."
        : what;
  }
}
