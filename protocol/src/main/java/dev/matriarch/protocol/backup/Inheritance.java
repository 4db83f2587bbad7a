package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.Optional;

/**
 * Decides which WAL segments a server has to archive as the primary. It does not matter how they
 * have arrived: the status of a standby's file says nothing about the archive.
 *
 * @param backlog of the previous primary; empty if it is not known
 * @param timeline that the server is on
 * @param history of that timeline
 */
public record Inheritance(
    Optional<ArchiveBacklog> backlog, int timeline, TimelineHistory history, long segmentBytes) {

  public enum Verdict {
    /** The previous primary has published a later position. */
    ARCHIVED,
    /**
     * No recovery of this history reads the file. It differs between members, and the next timeline
     * has its valid part.
     */
    ABANDONED,
    /** It has to be archived once it is complete. */
    DUE
  }

  public Verdict of(String segment) {
    var lastByte = new Lsn(WalName.start(segment, segmentBytes) + segmentBytes - 1);
    var written = WalName.timeline(segment);
    if (written <= timeline && written != history.ancestorAt(lastByte).orElse(timeline)) {
      return Verdict.ABANDONED;
    }
    return backlog.isPresent() && passes(backlog.get().firstSegment(), segment)
        ? Verdict.ARCHIVED
        : Verdict.DUE;
  }

  /** A position on a timeline that this server has never followed says nothing about its WAL. */
  private boolean passes(String position, String segment) {
    var published = WalName.timeline(position);
    return (published == timeline || history.forkOf(published).isPresent())
        && segment.compareTo(position) < 0;
  }

  public boolean includesHistoryFile(String name) {
    return backlog.isEmpty() || backlog.get().historyFiles().contains(name);
  }
}
