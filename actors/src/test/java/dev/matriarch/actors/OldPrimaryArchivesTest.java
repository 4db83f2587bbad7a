package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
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
import org.junit.jupiter.api.Test;

/** A primary that was superseded, and that fills the archive from which standbys restore. */
@Tag("postgres")
class OldPrimaryArchivesTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private Path archive;
  private TestHost hostA;
  private TestHost hostB;
  private TestHost hostC;

  @BeforeEach
  void start() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    var rootOfC = TestPlace.directory("matriarch-actors");
    archive = Files.createDirectory(rootOfC.resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    var archiving = ", archive_mode: \"on\", archive_command: \"cp %%p %s/%%f\"".formatted(archive);
    var restoring =
        ", restore_command: \"echo %%f >> %1$s/asked; cp %1$s/%%f %%p\"".formatted(archive);
    hostA = new TestHost("a", TestPlace.directory("matriarch-actors"), archiving);
    hostB = new TestHost("b", TestPlace.directory("matriarch-actors"), archiving);
    hostC = new TestHost("c", rootOfC, restoring);
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
    hostC.close();
  }

  /** The standby needs the archive, because the new primary has removed the missing WAL. */
  @Test
  void aStandbyRestoresOnlyWhatTheNewPrimaryHadToo() throws Exception {
    var identifier = superseded();
    var fork =
        TimelineHistory.parse(hostB.query("SELECT pg_read_file('pg_wal/00000002.history')"))
            .forkOf(1)
            .orElseThrow();
    var left = hostA.query("SELECT pg_walfile_name('%s')".formatted(fork));
    var taken = left.replaceFirst("^00000001", "00000002");
    hostA.execute("INSERT INTO t VALUES (1)");
    hostB.execute("INSERT INTO t VALUES (2)");
    for (var host : List.of(hostA, hostB)) {
      host.execute("SELECT pg_switch_wal()");
    }
    for (var file : List.of(left, taken)) {
      TestHost.eventually(file + " is archived", () -> Files.exists(archive.resolve(file)));
    }
    hostB.execute("ALTER SYSTEM SET wal_keep_size = 0");
    hostB.execute("SELECT pg_reload_conf()");
    TestHost.eventually(
        "b has removed it",
        () -> {
          hostB.execute("CHECKPOINT");
          hostB.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
          hostB.execute("CHECKPOINT");
          return Files.notExists(hostB.dataDir().resolve("pg_wal").resolve(taken));
        });
    Files.delete(archive.resolve("asked"));

    var c = new TestAgent(kit, hostC, hub);
    c.hears(new LeaseView.Theirs(B, led(c, identifier, fork)));
    c.streams();

    assertThat(hostC.query("SELECT string_agg(n::text, ' ') FROM t")).isEqualTo("2");
    assertThat(Files.readAllLines(archive.resolve("asked"))).contains(taken).doesNotContain(left);
  }

  /** Promotes b while a keeps running and c is stopped. Returns the system identifier. */
  private String superseded() throws Exception {
    var a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = a.systemIdentifier();
    var first = a.record(1, A, 1, Optional.of(identifier));
    a.leads(first);
    a.isReady();
    var b = new TestAgent(kit, hostB, hub);
    var c = new TestAgent(kit, hostC, hub);
    for (var standby : List.of(b, c)) {
      standby.hears(new LeaseView.Theirs(A, first));
      standby.streams();
    }
    hostA.execute("CREATE TABLE t (n int)");
    for (var host : List.of(hostB, hostC)) {
      TestHost.eventually("it has t", () -> host.answers("SELECT count(*) FROM t", "0"));
    }
    kit.stop(c.supervisor);
    hostC.postgres.stop(false);
    hostA.execute("SELECT pg_switch_wal()");
    hostA.execute("CREATE TABLE u (n int)");
    TestHost.eventually("b has u", () -> hostB.answers("SELECT count(*) FROM u", "0"));
    b.leads(b.record(2, B, 2, Optional.of(identifier)));
    TestHost.eventually("b is primary", () -> hostB.answers("SELECT pg_is_in_recovery()", "f"));
    b.isReady();
    return identifier;
  }

  private static ClusterRecord led(TestAgent agent, String identifier, Lsn fork) {
    var promotion =
        new HistoryEntry(2, 2, fork, B, Optional.empty(), "the leader is lost", Optional.of(1));
    return agent
        .record(2, B, 2, Optional.of(identifier))
        .withHistory(List.of(promotion))
        .withSync(
            Optional.of(new SyncSet(Set.of(new Incarnation(B, 1), new Incarnation(C, 1)), 2)));
  }
}
