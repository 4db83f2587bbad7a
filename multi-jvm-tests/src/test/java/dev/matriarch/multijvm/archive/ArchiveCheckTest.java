package dev.matriarch.multijvm.archive;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.ForeignData;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The check fails when it should, on one server without an agent. */
@Tag("sweep-backup")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ArchiveCheckTest {
  private static final Duration BRIEF = Duration.ofSeconds(3);

  private final TestCluster cluster = TestCluster.onLoopback("archive-check", 1);
  private final JvmNode server = cluster.node(1);
  private final Path archive = cluster.directory("archive");
  private final Path broken = cluster.folder().resolve("broken");
  private Backup backup;

  @BeforeAll
  void start() {
    ForeignData.make(server);
    UncheckedFiles.append(
        server.dataDir().resolve("postgresql.conf"),
        """
        dynamic_shared_memory_type = mmap
        archive_mode = on
        archive_command = 'test ! -e %1$s && cp %%p %2$s/new && mv %2$s/new %2$s/%%f'
        """
            .formatted(broken, archive));
    ForeignData.start(server);
    server.executeSlow(
        "CREATE ROLE replicator REPLICATION LOGIN PASSWORD '%s'"
            .formatted(NodeFile.REPLICATION_PASSWORD),
        "CREATE TABLE trial (id bigint)");
  }

  @BeforeEach
  void backUp() {
    UncheckedFiles.delete(broken);
    server.executeSlow("TRUNCATE trial");
    backup = new WalDirectory(cluster, archive).takeBackup(server);
    server.executeSlow("INSERT INTO trial VALUES (1)");
  }

  @AfterAll
  void end() {
    cluster.close();
  }

  @Test
  void aHoleFailsTheCheck() {
    archiveCurrentSegment();
    server.executeSlow("INSERT INTO trial VALUES (2)");
    UncheckedFiles.delete(archiveCurrentSegment());
    server.executeSlow("INSERT INTO trial VALUES (3)");
    archiveCurrentSegment();

    assertThatThrownBy(() -> check(BRIEF).require(server, "trial", List.of(1L, 2L, 3L)))
        .hasMessageStartingWith("a restore of a base backup has 1 of 3 acknowledged rows");
  }

  @Test
  void aSegmentThatArrivesAfterTheFirstRestoreClosesTheHole() throws Exception {
    var segment = archiveCurrentSegment();
    var aside = Files.move(segment, archive.resolve("aside"));
    server.executeSlow("INSERT INTO trial VALUES (2)");
    var copy = cluster.folder().resolve("archive-check");

    var verdict =
        CompletableFuture.runAsync(
            () -> check(TestCluster.TIMEOUT).require(server, "trial", List.of(1L, 2L)));
    Await.until("the first restore", TestCluster.TIMEOUT, () -> Files.exists(copy));
    Await.until("its end", TestCluster.TIMEOUT, () -> Files.notExists(copy));
    Files.move(aside, segment);

    assertThatCode(verdict::join).doesNotThrowAnyException();
  }

  @Test
  void aStuckArchiverFailsTheCheckEvenIfNoRowIsMissing() {
    archiveCurrentSegment();
    UncheckedFiles.write(broken, "");
    server.executeSlow("INSERT INTO trial VALUES (2)");

    assertThatThrownBy(() -> check(Duration.ofSeconds(1)).require(server, "trial", List.of(1L)))
        .hasMessageStartingWith("the archiver of node1 is stuck");
  }

  @Test
  void withoutASwitchTheCurrentSegmentIsMissing() {
    assertThatThrownBy(() -> check(BRIEF).requireWithoutSwitch(server, "trial", List.of(1L)))
        .hasMessageStartingWith("a restore of a base backup has 0 of 1 acknowledged rows");
  }

  private ArchiveCheck check(Duration patience) {
    return new ArchiveCheck(cluster, PostgresPrograms.usual(), backup, patience);
  }

  private Path archiveCurrentSegment() {
    var name = server.query("SELECT pg_walfile_name(pg_current_wal_lsn())").getFirst();
    server.executeSlow("SELECT pg_switch_wal()");
    Await.until(name, TestCluster.TIMEOUT, () -> Files.exists(archive.resolve(name)));
    return archive.resolve(name);
  }
}
