package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Only the repository is left of a cluster. */
@Tag("restore")
class LostHostsTest extends WithPgBackRest {
  @Test
  void anEmptyReplacementGivesUpTheBackupsOnlyIfConfirmed() throws IOException {
    configure("lost-hosts", 1);
    cluster.startAll();
    var node = cluster.awaitHealthy();
    createStanza(node, node.dataDir());
    node.execute("CREATE TABLE t AS SELECT 1 AS n");
    var first = backUp(node);
    var info = shared.resolve("repo/backup/main/backup.info");
    var before = Files.readString(info);

    // With the stanza configured from the start, no empty cluster would be created.
    node.edit("stanza: main", "stanza: other");
    replaceHost(node, "first");
    node.operate("edit-config", "--force", "-s", "backup.stanza=main");
    await("the advice", () -> node.operate("list").contains("--from-backup"));
    assertThat(node.operate("list")).doesNotContain("--stanza-upgrade");
    assertThatThrownBy(() -> node.operate("backup", "--stanza-upgrade"))
        .hasMessageContaining("--abandon-backups " + first);
    assertThat(info).hasContent(before);

    assertThat(node.operate("backup", "--stanza-upgrade", "--abandon-backups", first))
        .contains("Success");
  }

  private static String backUp(JvmNode node) {
    return node.operate("backup").replaceFirst("(?s).*backup (\\S+) is complete.*", "$1");
  }

  private void replaceHost(JvmNode node, String name) throws IOException {
    node.crash();
    Files.move(node.dataDir(), shared.resolve(name + "-data"));
    Files.move(node.stateDir(), shared.resolve(name + "-state"));
    node.start();
    cluster.awaitHealthy();
  }
}
