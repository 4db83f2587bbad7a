package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SlowReplay;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.Optional;

/** Leaves one standby with WAL that it has received, but needs a minute or more to replay. */
final class ReplayBacklog implements AutoCloseable {
  private static final Duration BEHIND = Duration.ofMinutes(1);
  private static final Duration SAMPLE = Duration.ofSeconds(3);
  private static final String WRITE = "INSERT INTO backlog SELECT generate_series(1, 200000)";
  private static final String WRITTEN = "pg_current_wal_lsn";
  private static final String REPLAYED = "pg_last_wal_replay_lsn";

  private Optional<SlowReplay> replay = Optional.empty();

  /** Slows the standby with the first name, which wins a tie. */
  void build(TestCluster cluster, JvmNode primary) {
    var slow = cluster.others(primary).getFirst();
    primary.executeSlow(
        "DROP TABLE IF EXISTS backlog",
        "CREATE TABLE backlog (n int) WITH (autovacuum_enabled = off)");
    replay = Optional.of(new SlowReplay(slow));
    primary.executeSlow(WRITE);
    var before = position(slow, REPLAYED);
    Await.pause(SAMPLE);
    var bytes = (position(slow, REPLAYED) - before) * BEHIND.dividedBy(SAMPLE);
    cluster.await(
        "a backlog of %d bytes on %s".formatted(bytes, slow),
        TestCluster.TIMEOUT,
        () -> {
          primary.executeSlow(WRITE);
          return position(primary, WRITTEN) - position(slow, REPLAYED) >= bytes;
        });
    var end = position(primary, WRITTEN);
    cluster.await(
        "the WAL on all standbys",
        TestCluster.TIMEOUT,
        () ->
            cluster.others(primary).stream()
                .allMatch(it ->
                    position(it, it.equals(slow) ? "pg_last_wal_receive_lsn" : REPLAYED) >= end));
  }

  private static long position(JvmNode node, String function) {
    return Long.parseLong(node.query("SELECT %s() - '0/0'".formatted(function)).getFirst());
  }

  @Override
  public void close() {
    replay.ifPresent(SlowReplay::close);
  }
}
