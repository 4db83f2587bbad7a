package dev.matriarch.protocol.lifecycle.state.commit;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.node.writepath.Downtime;
import dev.matriarch.protocol.node.writepath.RecentStandbys;
import dev.matriarch.protocol.postgres.WalDiskState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** What the leader knows about its ability to write, and the verdict on it. */
public record Writes(
    DiskWatch disk, Downtime downtime, Optional<Tenure> tenure, WritePathVerdict verdict) {
  public static final Writes UNKNOWN =
      new Writes(
          DiskWatch.UNMEASURED, Downtime.NONE, Optional.empty(), new WritePathVerdict.Fine());

  /**
   * What the leader last saw of its primary, kept for choosing a successor after a crash.
   *
   * @param since when this node got the lease
   * @param confirmed the flushed positions of the standbys, from {@code pg_stat_replication}
   */
  public record Tenure(
      Duration since, Optional<Lsn> end, RecentStandbys standbys, Map<NodeId, Lsn> confirmed) {}

  /** Whether PostgreSQL could not start for lack of space; see {@link Downtime#room}. */
  public boolean isDiskFull() {
    return downtime.room() == WalDiskState.FULL;
  }

  public Writes with(DiskWatch next) {
    return new Writes(next, downtime, tenure, verdict);
  }
}
