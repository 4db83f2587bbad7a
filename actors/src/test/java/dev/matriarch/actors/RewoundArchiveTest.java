package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rewound primary recovers from an archive that also has the WAL that the rewind has undone. */
@Tag("postgres")
class RewoundArchiveTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  private final ActorTestKit kit = TestSystem.create();
  private Path archive;
  private TestHost hostA;
  private TestHost hostB;

  @BeforeEach
  void start() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    archive = Files.createDirectory(root.resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    var archiving = ", archive_mode: \"on\", archive_command: \"cp %%p %s/%%f\"".formatted(archive);
    var failsOnce =
        ", restore_command: \"echo %%f >> %1$s/asked; ! rm %1$s/%%f.fails && cp %1$s/%%f %%p\""
            .formatted(archive);
    hostA = new TestHost("a", root, archiving + failsOnce);
    hostB = new TestHost("b", TestPlace.directory("matriarch-actors"), archiving);
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  /** PostgreSQL falls back on the old timeline's segment if it does not get the new one's. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFailedRequestDoesNotBringBackTheUndoneWal(boolean synchronous) throws Exception {
    var hub = new TestAgent.Hub(kit);
    var a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = Optional.of(a.systemIdentifier());
    a.leads(a.record(1, A, 1, identifier));
    a.isReady();
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, a.record(1, A, 1, identifier)));
    b.streams();
    hostA.execute("CREATE TABLE t (n int)");
    TestHost.eventually("b has t", () -> hostB.answers("SELECT count(*) FROM t", "0"));
    b.leads(b.record(2, B, 2, identifier));
    TestHost.eventually("b is primary", () -> hostB.answers("SELECT pg_is_in_recovery()", "f"));
    b.isReady();

    var fork =
        TimelineHistory.parse(hostB.query("SELECT pg_read_file('pg_wal/00000002.history')"))
            .forkOf(1)
            .orElseThrow();
    var undone = hostA.query("SELECT pg_walfile_name('%s')".formatted(fork));
    var wanted = undone.replaceFirst("^00000001", "00000002");
    hostA.execute("INSERT INTO t VALUES (1)");
    hostB.execute("INSERT INTO t VALUES (2)");
    awaitArchived(hostA, undone);
    awaitArchived(hostB, wanted);
    removeFromLeader(wanted);
    var failure = Files.createFile(archive.resolve(wanted + ".fails"));

    var promotion =
        new HistoryEntry(2, 2, fork, B, Optional.empty(), "the leader is lost", Optional.of(1));
    var alone = new SyncSet(Set.of(new Incarnation(B, 1)), 1);
    a.hears(
        new LeaseView.Theirs(
            B,
            a.record(2, B, 2, identifier)
                .withHistory(List.of(promotion))
                .withSync(Optional.of(alone).filter(_ -> synchronous))));
    TestHost.eventually("a request has failed", () -> Files.notExists(failure));
    TestHost.eventually("another request follows", () -> requestsAfter(wanted).size() > 1);

    assertThat(requestsAfter(wanted)).doesNotContain(undone);
    a.streams();
    assertThat(hostA.query("SELECT string_agg(n::text, ' ') FROM t")).isEqualTo("2");
  }

  private List<String> requestsAfter(String first) throws Exception {
    var asked = Files.readAllLines(archive.resolve("asked"));
    return asked.subList(asked.indexOf(first), asked.size());
  }

  private void awaitArchived(TestHost host, String segment) throws Exception {
    host.execute("SELECT pg_switch_wal()");
    var done = host.dataDir().resolve("pg_wal/archive_status/%s.done".formatted(segment));
    TestHost.eventually(segment + " is archived", () -> Files.exists(done));
  }

  private void removeFromLeader(String segment) throws Exception {
    hostB.execute("ALTER SYSTEM SET wal_keep_size = 0");
    hostB.execute("SELECT pg_reload_conf()");
    TestHost.eventually(
        "b has removed " + segment,
        () -> {
          hostB.execute("CHECKPOINT");
          hostB.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
          hostB.execute("CHECKPOINT");
          return Files.notExists(hostB.dataDir().resolve("pg_wal").resolve(segment));
        });
  }
}
