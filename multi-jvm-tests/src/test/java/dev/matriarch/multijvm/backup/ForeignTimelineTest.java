package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Another server archives timelines into the cluster's repository. */
@Tag("restore")
class ForeignTimelineTest extends WithPgBackRest {
  private static final String FOREIGN = "1\t0/1000100\tno recovery target specified\n";

  @Test
  void aForeignTimelineIsReportedAndSkippedByASwitchoverAndAFailover() throws IOException {
    configure("foreign-timeline", 3);
    cluster.startAll();
    var first = cluster.awaitHealthy();
    cluster.awaitQuorum(first, 2);
    createStanza(first, first.dataDir());
    var second = cluster.others(first).getFirst();

    archive(first, "00000002.history");
    assertThat(second.operate("list")).contains("another server's 00000002.history");
    assertThat(first.terminal("doctor", "-f", "tsv").run())
        .contains("another server's 00000002.history");
    first.operate("switchover", "--candidate", second.name(), "--force");
    assertThat(cluster.awaitHealthy()).isEqualTo(second);
    assertThat(timeline(second)).isEqualTo("00000003");
    assertThat(second.operate("list")).doesNotContain("another server");

    cluster.awaitQuorum(second, 2);
    archive(second, "00000004.history");
    second.crash();
    var third = cluster.awaitPrimary(cluster.others(second), TestCluster.TIMEOUT);
    assertThat(timeline(third)).isEqualTo("00000005");
  }

  private void archive(JvmNode leader, String name) throws IOException {
    var file = Files.writeString(shared.resolve(name), FOREIGN);
    asOwner(
            "pgbackrest",
            "--config=" + configuration(leader),
            "--stanza=main",
            "archive-push",
            file.toString())
        .require();
    await(
        "all agents to find " + name,
        () ->
            cluster.nodes().stream()
                .allMatch(it -> it.log().toString().contains("archive has " + name)));
    await("the report", () -> leader.operate("list").contains(name));
  }

  private static String timeline(JvmNode primary) {
    return primary.query("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)").getFirst();
  }
}
