package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import java.util.Optional;

/**
 * WAL that a standby needs next, and that its leader has removed: it can never follow as it is.
 *
 * @param from the standby has replayed all that it holds, up to here
 * @param to the leader has nothing that was before this
 */
public record WalGap(Lsn from, Lsn to) {
  /** Empty: there is none. */
  public static Optional<WalGap> between(Lsn from, Lsn to) {
    return from.compareTo(to) < 0 ? Optional.of(new WalGap(from, to)) : Optional.empty();
  }

  /**
   * What to do.
   *
   * @param isNewCopy the data were copied from the leader, and have not streamed since: another
   *     copy would be left behind as well, and each keeps what was there before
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
