package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import java.time.Instant;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.stream.Stream;

/** The WAL archive of one {@link Stanza.Database}. */
public interface WalArchive {

  /** The timelines that have segments. */
  NavigableSet<Integer> timelines();

  /** The last segment of one of the {@link #timelines}. */
  String lastSegment(int timeline);

  /** When a segment or history file was archived; empty if it is missing. */
  Optional<Instant> archivedAt(String file);

  /** Its history is empty if the history file is missing. */
  Lineage lineage(int timeline);

  /** When the timeline began, if the cluster's leader has recorded that. */
  Optional<Instant> recordedStart(int timeline);

  /**
   * Where the last restore point of this name begins. This reads the segments.
   *
   * @param segments archived ones, newest first
   */
  Optional<Lsn> restorePoint(String name, Stream<String> segments);
}
