package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code matriarch upgrade} in a cluster that archives with pgBackRest. */
@Tag("upgrade")
class UpgradeBackupTest extends WithPgBackRest {
  @Test
  void theStanzaFollowsTheUpgrade() throws IOException {
    configure("upgrade-backup", 1);
    PostgresPrograms.of(15);
    cluster.nodes().forEach(it -> it.setPrograms(PostgresPrograms.of(13)));
    cluster.startAll();
    var leader = cluster.awaitHealthy();

    createStanza(leader, leader.dataDir());
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    leader.operate("backup");
    var early = Instant.now().plusSeconds(1);

    assertThat(leader.operate("upgrade", "--to", "15", "--keep", "none", "--force"))
        .contains("Success")
        .doesNotContain("Take a full backup");

    var upgraded = cluster.awaitHealthy();
    await(
        "a backup of the new version",
        () ->
            upgraded.log().stream().filter(it -> it.matches(".*backup \\S+F is complete")).count()
                == 2);
    assertThat(upgraded.terminal("restore", "--to=" + early).run())
        .contains("nothing was changed", "PostgreSQL 13", "init --from-backup --to");
    assertThat(upgraded.operate("backup", "--list"))
        .containsPattern("full .*\\dZ .*other data")
        .contains("init --from-backup --to");
    upgraded.execute("INSERT INTO t VALUES (2)");
    assertThat(upgraded.operate("restore", "--to", "latest", "--replace-data", "--force"))
        .contains("Success");
    assertThat(cluster.awaitHealthy().query("SELECT sum(n) FROM t")).containsExactly("3");
  }

  @Test
  void aStanzaThatOnlyArchiveCommandNamesFollowsTheUpgradeAndTheRevert() throws IOException {
    configure("upgrade-archive", 3);
    PostgresPrograms.of(15);
    cluster.nodes().forEach(it -> it.setPrograms(PostgresPrograms.of(13)));
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    createStanza(leader, leader.dataDir());
    leader.operate("edit-config", "-s", "backup=null", "--force");
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    assertThat(leader.rest().post("/restore", "{\"step\": \"archive\"}", TestCluster.TIMEOUT).ok())
        .isTrue();

    var begin = "{\"step\": \"check\", \"confirm\": true, \"to\": 15}";
    assertThat(leader.rest().post("/upgrade", begin, TestCluster.TIMEOUT).ok()).isTrue();
    var standby = cluster.others(leader).getFirst();
    await(
        "the upgrade to be listed",
        () -> standby.operate("list").contains(leader + " is running `matriarch upgrade`"));
    assertThat(leader.operate("upgrade")).contains("Success", "Take a full backup");
    assertThat(shared.resolve("repo/archive/main/15-2")).isNotEmptyDirectory();
    assertThat(cluster.awaitHealthy().operate("list")).doesNotContain("gap", "is running `");

    assertThat(leader.operate("upgrade", "--revert", "--force")).contains("Success");
    assertThat(shared.resolve("repo/archive/main/13-3")).isNotEmptyDirectory();
    assertThat(cluster.awaitHealthy().operate("list")).doesNotContain("gap");
  }
}
