package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.nio.file.Path;

/** The segment files that a recovery to the timeline {@code target} reads. */
record RecoverySegments(Path dataDir, int segmentBytes, int target, TimelineHistory history) {
  static RecoverySegments of(Path dataDir, int segmentBytes, int target) {
    var history = TimelineFiles.history(dataDir, target).orElse(TimelineHistory.EMPTY);
    return new RecoverySegments(dataDir, segmentBytes, target, history);
  }

  /** Whether the target forks from the timeline of {@code position}, there or later. */
  boolean descendsFrom(Position position) {
    var fork = history.forkOf(position.timeline());
    return fork.isPresent() && fork.get().compareTo(position.lsn()) >= 0;
  }

  /** Where the target begins; 0 without an ancestor. */
  long fork() {
    return history.ancestors().isEmpty() ? 0 : history.ancestors().getLast().forkLsn().bytes();
  }

  /** The timeline on which this byte was written. */
  int timelineOf(long lsn) {
    return history.ancestorAt(new Lsn(lsn)).orElse(target);
  }

  /** A timeline's first segment repeats its parent's up to the fork, and takes its place. */
  Path fileOf(long lsn) {
    return fileOf(timelineOf(lsn | (segmentBytes - 1)), lsn);
  }

  Path fileOf(int timeline, long lsn) {
    return dataDir.resolve("pg_wal").resolve(WalName.segment(timeline, lsn, segmentBytes));
  }
}
