package dev.matriarch.protocol.backup;

import java.time.Instant;
import java.util.NavigableSet;
import java.util.Optional;

/** The archive of one {@link Stanza.Database}, as far as it is known without the cluster. */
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
}
