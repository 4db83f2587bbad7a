package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.VoterSet;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator runs a standby's data as a primary on timeline 1, while its agent is stopped. */
@Tag("postgres")
class ManualStartTest {
  private static final NodeId A = new NodeId("a");

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent a;
  private ClusterRecord first;

  @BeforeEach
  void start() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    hostA = new TestHost("a");
    hostB = new TestHost("b");
    a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()));
    var founded = new HistoryEntry(1, 1, Lsn.ZERO, A, Optional.empty(), HistoryEntry.BOOTSTRAP);
    first = a.record(1, A, 1, Optional.of(a.systemIdentifier())).withHistory(List.of(founded));
    a.leads(first);
    a.isReady();
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.streams();
    kit.stop(b.supervisor);
    hostB.postgres.stop(false);

    Files.delete(hostB.dataDir().resolve("standby.signal"));
    pgCtl("start");
    hostB.execute("CREATE TABLE stray AS SELECT generate_series(1, 30000) i");
    pgCtl("stop");
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  @Test
  void theDataIsSetAsideAndTheMemberIsCloned() throws Exception {
    // Version 0.5.0 has left no such file on a standby.
    Files.deleteIfExists(hostB.dataDir().resolve("matriarch.promoted"));
    hostA.execute("CREATE TABLE committed AS SELECT 1 i");

    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Vacant(Optional.of(first)));
    assertIsDisowned(b);

    b.hears(new LeaseView.Theirs(A, first));
    TestHost.eventually("b has the commit", () -> hostB.answers("TABLE committed", "1"));
    assertThat(hostB.query("SELECT to_regclass('stray')")).isNull();
    try (var siblings = Files.list(hostB.root())) {
      assertThat(siblings).anyMatch(it -> it.toString().contains("replaced"));
    }
  }

  @Test
  void withEtcdTheDataDirectoryShowsWhoHasLedTheFirstTimeline() throws Exception {
    kit.stop(a.supervisor);
    hostA.postgres.stop(false);
    var withoutHistory =
        first
            .withHistory(List.of())
            .withVoters(VoterSet.withUnknownStores(Set.of()), Optional.empty());
    var vacant =
        new LeaseView.Vacant(
            Optional.of(withoutHistory.ledBy(2, new NodeId("c"), 2).withoutLeader(2)));

    var b = new TestAgent(kit, hostB, hub);
    b.hears(vacant);
    assertIsDisowned(b);

    var former = new TestAgent(kit, hostA, hub);
    former.hears(vacant);
    TestHost.eventually(
        "the former leader keeps its data", () -> hostA.answers("SELECT pg_is_in_recovery()", "t"));
  }

  private void assertIsDisowned(TestAgent b) {
    LocalPostgres report =
        b.toldLocal(
            "its verdict", it -> it.hasRemains() || (it.promotable() && it.position().isPresent()));
    assertThat(report.position()).isEmpty();
    assertThat(hostB.postgres.resources().mark().isOf(RebuildMark.Work.DISOWNED)).isTrue();
  }

  private void pgCtl(String action) {
    var outcome =
        hostB.postgres.withTools(tools ->
            PgCommand.of(
                    tools.user().switchTo(),
                    List.of(
                        tools.binaries().program("pg_ctl"),
                        "--pgdata=" + hostB.dataDir(),
                        "--log=" + hostB.dataDir().resolve("manual.log"),
                        action))
                .runToSuccess(TestHost.PATIENCE));
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
  }
}
