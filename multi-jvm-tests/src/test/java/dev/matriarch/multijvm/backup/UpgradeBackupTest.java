package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import java.io.IOException;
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
    var leader = cluster.awaitWhole();

    createStanza(leader, leader.dataDir());
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    leader.operate("backup");

    assertThat(leader.operate("upgrade", "--to", "15", "--keep", "none", "--force"))
        .contains("Success")
        .doesNotContain("Take a full backup");

    var upgraded = cluster.awaitWhole();
    await(
        "a backup of the new version",
        () ->
            upgraded.log().stream().filter(it -> it.matches(".*backup \\S+F is complete")).count()
                == 2);
    upgraded.execute("INSERT INTO t VALUES (2)");
    assertThat(upgraded.operate("restore", "--to", "latest", "--force")).contains("Success");
    assertThat(cluster.awaitWhole().query("SELECT sum(n) FROM t")).containsExactly("3");
  }
}
