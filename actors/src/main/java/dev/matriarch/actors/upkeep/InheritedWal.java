package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.protocol.backup.UnarchivedWalRules;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records which segments of earlier timelines a primary has archived. A former primary that cannot
 * read the archive has no other proof that its own copies are duplicates.
 */
final class InheritedWal {
  private static final Logger LOG = LoggerFactory.getLogger(InheritedWal.class);

  private final PostgresHost host;
  private final long segmentBytes;
  private List<String> unarchived;

  /** Before the inherited segments are queued. */
  InheritedWal(PostgresHost host, int timeline, long segmentBytes) throws IOException {
    this.host = host;
    this.segmentBytes = segmentBytes;
    unarchived = new ArchiveQueue(host.dataDir()).inherited(timeline, segmentBytes);
  }

  /** A full disk must not keep the caller from queuing WAL. */
  void noteArchived(ArchiveBacklog backlog) {
    var passed =
        unarchived.stream().takeWhile(it -> it.compareTo(backlog.firstSegment()) < 0).toList();
    if (passed.isEmpty()) {
      return;
    }
    unarchived = List.copyOf(unarchived.subList(passed.size(), unarchived.size()));
    try {
      var origin =
          WalOrigin.of(host.dataDir())
              .orElseThrow(() -> new IOException("could not read the control file"));
      for (var range : UnarchivedWalRules.passed(passed, host.archiveGap().gaps(), segmentBytes)) {
        host.archivedRanges(origin).add(range, segmentBytes);
      }
    } catch (IOException e) {
      LOG.warn("could not record which WAL this member has archived: {}", e.toString());
    }
  }
}
