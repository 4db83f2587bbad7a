package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Reads from {@code pg_stat_replication} up to where a primary may have acknowledged commits.
 *
 * <p>The result is the end of a complete record, like the position of a fenced standby. A position
 * inside a record would be beyond every standby if the primary died before sending the rest.
 */
public final class ConfirmedWal {
  /** Every possible page size is a multiple of this. */
  private static final int PAGE_MIN = 1024;

  private static final int PAGE_HEADER_MAX = 40;

  private ConfirmedWal() {}

  /**
   * Empty if too few standbys are connected.
   *
   * @param waitsFor the set of {@code synchronous_standby_names}, not that of the record: only the
   *     confirmations of these standbys outlast every change of the set
   */
  public static Optional<Lsn> of(SyncSet waitsFor, List<InstanceStatus.WalSender> senders) {
    return waitsFor.members().stream()
        .flatMap(it -> of(it, senders).stream())
        .sorted(Comparator.reverseOrder())
        .skip(waitsFor.copies() - 2L)
        .findFirst();
  }

  /** The WAL sender of a broken connection may remain beside its replacement. */
  private static Optional<Lsn> of(Incarnation standby, List<InstanceStatus.WalSender> senders) {
    return senders.stream()
        .filter(it -> IncarnationName.parse(it.applicationName()).equals(Optional.of(standby)))
        .flatMap(it -> lastRecordEnd(it).stream())
        .max(Comparator.naturalOrder());
  }

  /**
   * A WAL sender splits a record only at a page boundary ({@code XLogSendPhysical}), and replay
   * never does. A position beyond what was sent may be that of other WAL.
   */
  private static Optional<Lsn> lastRecordEnd(InstanceStatus.WalSender sender) {
    return sender
        .flushed()
        .filter(it -> it.compareTo(sender.sent().orElse(Lsn.ZERO)) <= 0)
        .flatMap(flushed ->
            Long.remainderUnsigned(flushed.bytes(), PAGE_MIN) > PAGE_HEADER_MAX
                ? Optional.of(flushed)
                : sender.replayed().filter(it -> it.compareTo(flushed) <= 0));
  }
}
