package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.History;
import java.util.Optional;

/** Checks that all standbys have flushed the leader's WAL, so that no failover can lose it. */
final class ReplicationCheck {
  /** The name of the WAL file, which begins with the timeline, and the position. */
  private static final String WRITTEN =
      "SELECT pg_walfile_name(pg_current_wal_flush_lsn()) || ' ' || pg_current_wal_flush_lsn()";

  /** The leader's flush position, which covers all acknowledged commits. */
  private record Written(int timeline, String position) {}

  private final TestCluster cluster;
  private final History history;

  ReplicationCheck(TestCluster cluster, History history) {
    this.cluster = cluster;
    this.history = history;
  }

  /**
   * The first unmet condition. If everything is replicated, records that in the history and returns
   * empty.
   */
  Optional<String> missing() {
    var moment = System.nanoTime();
    var leader = cluster.primary(cluster.dataNodes());
    var written = leader.flatMap(ReplicationCheck::written);
    if (written.isEmpty()) {
      return Optional.of("a leader says what it has written");
    }
    var behind =
        cluster.dataNodes().stream()
            .filter(it -> !leader.equals(Optional.of(it)))
            .filter(it -> !hasReceived(it, written.get()))
            .findFirst();
    if (behind.isEmpty()) {
      history.copied(new History.Copied(moment, written.get().timeline()));
    }
    return behind.map("%s has all that was written"::formatted);
  }

  private static Optional<Written> written(JvmNode leader) {
    return leader
        .tryQuery(WRITTEN)
        .map(it ->
            new Written(
                Integer.parseInt(it.substring(0, 8), 16), it.substring(it.indexOf(' ') + 1)));
  }

  private static boolean hasReceived(JvmNode standby, Written written) {
    var query =
        "SELECT pid FROM pg_stat_wal_receiver WHERE received_tli = %d AND flushed_lsn >= '%s'"
            .formatted(written.timeline(), written.position());
    return standby.tryQuery(query).isPresent();
  }
}
