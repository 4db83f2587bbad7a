package dev.matriarch.multijvm.slot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.nio.file.Files;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** WAL that absent consumers need is still there after a failover. */
@Tag("slots")
class PhysicalSlotsTest {
  private static final int SEGMENTS = 8;

  @Test
  void pgReceivewalResumesAfterAFailoverAlthoughItsWalIsOlderThanWalKeepSize() {
    var programs = PostgresPrograms.usual();
    try (var cluster = SlotCluster.of("pg-receivewal", programs)) {
      SlotCluster.start(cluster);
      SlotCluster.configure(cluster, "{\"slots\": {\"archive\": {\"type\": \"physical\"}}}");
      var first = SlotCluster.awaitReady(cluster, "archive");
      var directory = cluster.directory("wal");
      var receive =
          cluster.asPostgres(
              programs.path("pg_receivewal"),
              "--slot=archive",
              "--synchronous",
              "--directory=" + directory,
              "--dbname="
                  + SlotCluster.primary(cluster, "replicator", NodeFile.REPLICATION_PASSWORD));
      var log = cluster.logs().resolve("pg_receivewal.log");
      try (var _ = receive.start(log)) {
        cluster.await(
            "pg_receivewal",
            TestCluster.TIMEOUT,
            () -> SlotCluster.slot(first, "archive").path("active").asBoolean());
        var file = nextSegment(cluster, first);
        cluster.await(file, TestCluster.TIMEOUT, () -> Files.exists(directory.resolve(file)));
        var end =
            first
                .query("SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'archive'")
                .getFirst();
        var advanced =
            "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'archive' AND restart_lsn > '%s'::pg_lsn - 1048576"
                .formatted(end);
        for (var standby : cluster.others(first)) {
          cluster.await(
              "the copy to advance", TestCluster.TIMEOUT, () -> !standby.query(advanced).isEmpty());
        }
      }
      var missed = Stream.generate(() -> nextSegment(cluster, first)).limit(SEGMENTS).toList();

      var second = SlotCluster.failOver(cluster, first);
      try (var _ = receive.start(log)) {
        var file = nextSegment(cluster, second);
        cluster.await(file, TestCluster.TIMEOUT, () -> Files.exists(directory.resolve(file)));
      }
      assertThat(missed).allMatch(it -> Files.exists(directory.resolve(it)));
    }
  }

  /** Completes a WAL segment, lets all members remove what they may, and returns its name. */
  private static String nextSegment(TestCluster cluster, JvmNode leader) {
    leader.execute("SELECT pg_logical_emit_message(true, 'test', '')");
    var file = leader.query("SELECT pg_walfile_name(pg_switch_wal() - 1)").getFirst();
    leader.execute("CHECKPOINT");
    cluster.others(leader).stream()
        .filter(JvmNode::isAgentAlive)
        .forEach(it -> it.execute("CHECKPOINT"));
    return file;
  }
}
