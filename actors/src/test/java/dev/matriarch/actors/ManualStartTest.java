package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.replacement.NewData;
import java.nio.file.Files;
import java.util.HashMap;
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
  void withEtcdTheDataDirectoryIdentifiesTheLeaderOfTheFirstTimeline() throws Exception {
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

  @Test
  void aStandbyAheadOfThePrimaryIsKeptUntilAnOperatorReplacesIt() throws Exception {
    hideTheManualStart();
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));

    b.decides("kept until an operator replaces it");
    assertIsExcluded(b);
    assertThat(hostB.control()).isEqualTo("SHUT_DOWN_IN_RECOVERY");

    // The finding outlasts the agent, and the leader's passing that position.
    kit.stop(b.supervisor);
    hostA.execute("CREATE TABLE committed AS SELECT generate_series(1, 90000) i");
    var again = new TestAgent(kit, hostB, hub);
    again.hears(new LeaseView.Theirs(A, first));
    again.decides("kept until an operator replaces it");
    assertIsExcluded(again);

    again.supervisor.tell(new Supervisor.Task(NodeTask.REBUILD));
    TestHost.eventually(
        "b is cloned", () -> hostB.answers("SELECT max(i) FROM committed", "90000"));
    again.streams();
    assertThat(hostB.postgres.resources().mark().ahead()).isEmpty();
  }

  @Test
  void anOperatorCanAcceptTheDataOfAStandbyThatWasAhead() throws Exception {
    hideTheManualStart();
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.decides("kept until an operator replaces it");
    TestHost.eventually("its tags allow it to lead", () -> b.view().self().tags().mayLead());
    var offered = NewData.in(hostB.postgres, Optional.empty()).inspect();
    assertThat(offered.problems()).isEmpty();

    var data = offered.data().orElseThrow();
    hostB.postgres.generationFile().write(7);
    var change =
        new RecordChange.Replace(
            7, data.systemIdentifier(), data.major(), 1, List.of(hostB.name()));
    b.forgetTold();
    b.hears(new LeaseView.Vacant(Optional.of(change.apply(first))));

    b.toldLocal("a candidate", it -> it.promotable() && it.position().isPresent());
    assertThat(hostB.query("SELECT count(*) FROM stray")).isEqualTo("30000");
  }

  @Test
  void inAPauseAStandbyAheadOfThePrimaryKeepsRunningButIsExcluded() throws Exception {
    hideTheManualStart();
    pgCtl("start");
    var config = new HashMap<>(first.config());
    config.put("pause", true);
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first.withConfig(config, first.ttlMs())));

    assertIsExcluded(b);
    assertThat(b.view().self().state()).isEqualTo(PgState.RUNNING);
    var tags = b.view().self().tags();
    assertThat(tags.mayLead()).isFalse();
    assertThat(tags.syncPriority()).isZero();
    assertThat(tags.noLoadBalance()).isTrue();
    assertThat(hostB.query("SELECT count(*) FROM stray")).isEqualTo("30000");

    b.hears(new LeaseView.Theirs(A, first));
    b.decides("kept until an operator replaces it");
  }

  /** After a run as a standby, the control file no longer shows the primary. */
  private void hideTheManualStart() throws Exception {
    PgFixture.own(Files.createFile(hostB.dataDir().resolve("standby.signal")));
    pgCtl("start");
    pgCtl("stop");
  }

  private static void assertIsExcluded(TestAgent b) throws Exception {
    assertThat(b.toldLocal("its verdict", LocalPostgres::hasRemains).position()).isEmpty();
    TestHost.eventually(
        "b reports it", () -> b.view.get().flatMap(it -> it.self().trouble()).isPresent());
    var status = b.view().self();
    assertThat(status.newest()).isEmpty();
    assertThat(status.ability().orElseThrow().obstacle()).isEqualTo(status.trouble());
    assertThat(status.conditions().orElseThrow())
        .filteredOn(it -> it.has(ConditionCode.AHEAD_OF_LEADER))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text()).contains("replayed timeline 1 up to", "the WAL of a ended at");
          assertThat(it.advice().orElseThrow()).contains("matriarch reinit b");
        });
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
