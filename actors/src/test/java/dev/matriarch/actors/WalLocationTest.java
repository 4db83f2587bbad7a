package dev.matriarch.actors;

import static dev.matriarch.actors.DataVolumeTest.awaitTrouble;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.request.ServerRequests;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standby whose WAL directory is on another volume. */
@Tag("postgres")
@SuppressWarnings("NullAway.Init")
class WalLocationTest {
  private PgFixture fixture;
  private PgFixture.Node primary;
  private TestHost host;
  private Path wal;

  @BeforeEach
  void startPrimary() throws Exception {
    fixture = new PgFixture();
    primary = fixture.primary("a");
    primary.execute("SELECT pg_create_physical_replication_slot('b', true)");
  }

  @AfterEach
  void end() throws Exception {
    try (var _ = fixture;
        var _ = host) {
      // Both end, whichever fails.
    }
  }

  @Test
  void aStandbyDoesNotRunInTheBareMountPointOfItsWal() throws Exception {
    configure("  wal_dir: %s\n");
    try (var _ = mount()) {
      follow(agent -> {
        agent.streams();
        PgFixture.eventually(() -> Files.exists(host.root().resolve("state/control/wal-volume")));
      });
    }
    PgFixture.own(Files.createDirectories(wal));

    follow(agent -> awaitTrouble(agent, "is not mounted"));

    assertThat(wal).isEmptyDirectory();
    assertThat(kept()).isEmpty();
  }

  @Test
  void aMissingVolumeIsAwaitedAndANewOneIsFilledOnRequest() throws Exception {
    configure("  wal_dir: %s\n");
    try (var _ = mount()) {
      follow(agent -> {
        agent.streams();
        PgFixture.eventually(() -> Files.exists(host.root().resolve("state/control/wal-volume")));
      });
      assertThat(link(host.dataDir())).isEqualTo(wal);
    }

    follow(agent -> {
      awaitTrouble(agent, "the WAL directory %s is missing".formatted(wal));
      assertThat(refusalToReinitialize(agent)).contains("is not mounted");
    });
    assertThat(kept()).isEmpty();
    assertThat(wal).doesNotExist();

    try (var _ = mount()) {
      follow(agent -> {
        awaitTrouble(agent, "is missing");
        agent.supervisor.tell(new Supervisor.Task(NodeTask.REBUILD));
        agent.streams();
      });
      assertThat(link(host.dataDir())).isEqualTo(wal);
      assertThat(link(kept().getFirst())).isNotEqualTo(wal);
    }
  }

  @Test
  void theWalOfDataThatWasMovedByHandIsLeftAlone() throws Exception {
    configure("  wal_dir: %s\n");
    try (var _ = mount()) {
      follow(agent -> {
        agent.streams();
        PgFixture.eventually(() -> Files.exists(host.root().resolve("state/control/wal-volume")));
      });
      Files.move(host.dataDir(), host.root().resolve("by-hand"));
      var files = wal.toFile().list();

      follow(agent -> awaitTrouble(agent, "the WAL directory %s is not empty".formatted(wal)));

      assertThat(wal.toFile().list()).containsExactlyInAnyOrder(files);
    }
  }

  @Test
  void leftoversOfACanceledCloneDoNotBlockTheNextClone() throws Exception {
    configure("  basebackup: {waldir: %s, max-rate: 8M}\n");
    try (var _ = mount()) {
      follow(_ -> PgFixture.eventually(() -> Files.exists(host.dataDir().resolve("base"))));
      PgFixture.eventually(() -> DurableFiles.isEmptyOrAbsent(host.dataDir()));
      assertThat(DurableFiles.isEmptyOrAbsent(wal)).isTrue();

      follow(TestAgent::streams);

      assertThat(link(host.dataDir())).isEqualTo(wal);
    }
  }

  @Test
  void theWalThatAppearsAfterAFailedCloneIsLeftAlone() throws Exception {
    configure("  basebackup: {waldir: %s, max-rate: 8M}\n");
    PgFixture.own(Files.createDirectory(DurableFiles.parentOf(wal)));
    follow(_ -> PgFixture.eventually(() -> Files.exists(host.dataDir().resolve("base"))));
    PgFixture.eventually(() -> DurableFiles.isEmptyOrAbsent(host.dataDir()));

    try (var _ = mount()) {
      var foreign = foreignWal();

      follow(agent -> awaitTrouble(agent, "the WAL directory %s is not empty".formatted(wal)));

      assertThat(foreign).exists();
    }
  }

  @Test
  void aFailedAttemptDeletesNoWalThatItHasNotWritten() throws Exception {
    configure("# %s\n");
    var ready =
        (NewDataDir.Preparation.Ready)
            NewDataDir.prepare(host.dataDir(), Optional.empty(), Optional.of(wal));
    var ofNeighbor = foreignWal();
    ready.directory().undo();
    assertThat(ofNeighbor).exists();

    Files.createSymbolicLink(Files.createDirectories(host.dataDir()).resolve("pg_wal"), wal);
    try (var _ = mount()) {
      var ofOtherDisk = foreignWal();
      ready.directory().undo();
      assertThat(ofOtherDisk).exists();
    }
  }

  private Path foreignWal() throws IOException {
    PgFixture.own(Files.createDirectories(wal));
    return Files.createFile(wal.resolve("000000010000000000000007"));
  }

  @Test
  void aLinkThatNoKeyNamesSurvivesAReinit() throws Exception {
    configure("# %s\n");
    follow(TestAgent::streams);
    PgFixture.own(Files.createDirectory(DurableFiles.parentOf(wal)));
    Files.move(host.dataDir().resolve("pg_wal"), wal);
    Files.createSymbolicLink(host.dataDir().resolve("pg_wal"), wal);

    follow(agent -> {
      agent.streams();
      var before = host.postmaster();
      agent.supervisor.tell(new Supervisor.Task(NodeTask.REBUILD));
      TestHost.eventually("it runs again", () -> host.hasRestartedSince(before));
      agent.streams();
    });

    assertThat(link(host.dataDir())).isEqualTo(wal);
    assertThat(link(kept().getFirst())).isNotEqualTo(wal).isDirectoryContaining("glob:**/0*");
  }

  private String refusalToReinitialize(TestAgent agent) {
    var kit = TestSystem.create();
    try {
      var answers = kit.<OperatorAnswer>createTestProbe();
      new ServerRequests(Optional.of(host.postgres), (_, _) -> {}, (_, _, it, to) -> to.tell(it))
          .rebuild(new RebuildRequest(false, false, false, false), agent.view(), answers.ref());
      return answers.receiveMessage(TestHost.PATIENCE).text();
    } finally {
      kit.shutdownTestKit();
    }
  }

  private void configure(String keys) throws IOException {
    var root = TestPlace.directory("matriarch-wal");
    wal = root.resolve("disk/pg_wal");
    host = new TestHost("b", root, "", keys.formatted(wal));
  }

  private TestMount mount() throws Exception {
    var volume = TestMount.ownerOnly(DurableFiles.parentOf(wal), 200);
    Files.createDirectory(volume.path().resolve("lost+found"));
    PgFixture.own(volume.path());
    return volume;
  }

  private List<Path> kept() throws IOException {
    return new MoveAside(host.dataDir()).earlier();
  }

  private static Path link(Path dataDir) throws IOException {
    return Files.readSymbolicLink(dataDir.resolve("pg_wal"));
  }

  private void follow(ThrowingConsumer<TestAgent> check) throws Exception {
    DataVolumeTest.follow(host, primary, check);
  }
}
