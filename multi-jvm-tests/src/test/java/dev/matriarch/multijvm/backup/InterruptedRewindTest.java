package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With two members and a witness, the new leader is lost for good while the other is rewound. */
@Tag("restore")
class InterruptedRewindTest extends WithPgBackRest {
  private static final String ROWS = "SELECT string_agg(n::text, ',' ORDER BY n) FROM t";

  /** pg_rewind copies the whole of a file that it does not know, which takes seconds. */
  private static final String LARGE_FILE = "large";

  @Test
  void theRepositoryHasEveryArchivedCommit() throws IOException {
    configure("interrupted-rewind", 3);
    cluster.nodes().getLast().convertToWitness();
    cluster.startAll();
    var former = cluster.awaitHealthy();
    cluster.awaitQuorum(former, 1);
    var next = cluster.withRole(former, "quorum_standby").getFirst();
    createStanza(former, former.dataDir());
    former.execute("CREATE TABLE t AS SELECT 1 AS n");
    former.operate("backup", "--type", "full");
    former.execute("INSERT INTO t VALUES (2)");

    var sender = former.query("SELECT pid FROM pg_stat_replication").getFirst();
    OsProcess.signal("STOP", Long.parseLong(sender));
    former.execute("SET synchronous_commit = local; CREATE TABLE diverged AS SELECT 1 AS n");
    former.crash();
    cluster.awaitHealthy(cluster.others(former));
    next.executeSlow("INSERT INTO t VALUES (3)");
    archive(next);
    next.execute("INSERT INTO t VALUES (4)");

    try (var file = new RandomAccessFile(next.dataDir().resolve(LARGE_FILE).toFile(), "rw")) {
      file.setLength(2L << 30);
    }
    former.start();
    await("the rewind", () -> Files.exists(former.dataDir().resolve(LARGE_FILE)));
    next.crash();
    awaitNoLeader(former, 0);
    assertThat(cluster.primary(List.of(former))).isEmpty();

    assertThat(former.stop(TestCluster.TIMEOUT)).isZero();
    former.operate("recover-majority", "--cluster", "trial");
    var mark = former.logMark();
    former.start();
    awaitNoLeader(former, mark);
    var output =
        former.operate(
            "restore",
            "--to",
            "latest",
            "--on",
            former.name(),
            "--replace-data",
            "--ignore-unreachable",
            "--force");

    assertThat(output).contains("Success");
    cluster.awaitPrimary(List.of(former), TestCluster.TIMEOUT);
    former.executeSlow("INSERT INTO t VALUES (5)");
    assertThat(former.query(ROWS)).containsExactly("1,2,3,5");
  }

  private void awaitNoLeader(JvmNode member, int mark) {
    var state = "the data directory is empty, and the cluster has no leader";
    await(state, () -> member.logSince(mark).stream().anyMatch(it -> it.contains(state)));
  }

  private void archive(JvmNode leader) {
    var segment = leader.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
    var done = leader.dataDir().resolve("pg_wal/archive_status/%s.done".formatted(segment));
    await(segment + " in the archive", () -> Files.exists(done));
  }
}
