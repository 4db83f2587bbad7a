package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The agent tells its own promotion from a manual one, even if it was down in between, and both
 * bring the primary's settings.
 */
@Tag("postgres")
class PromotionTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  /** Runs in the data directory, just before the server becomes a primary. */
  private static final String LOGIN =
      TestPrograms.BINARIES.program("psql")
          + " -XAtw -h 127.0.0.1 -p $(sed -n 4p postmaster.pid) -U reader postgres"
          + " -c 'SELECT 1'";

  private static final String BY_ROLE =
      """
        pg_hba: [host all reader 127.0.0.1/32 trust, host all all 127.0.0.1/32 scram-sha-256]
        pg_hba_primary: [host all reader all reject, host all all 127.0.0.1/32 scram-sha-256]
        pg_hosts_primary: ['# of the primary']
        parameters_primary: {archive_mode: on, archive_command: cp %p archived-%f, work_mem: 7MB}
        parameters_replica: {default_transaction_read_only: on}
      """;

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent b;
  private ClusterRecord first;

  @BeforeEach
  void start() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    hostA = new TestHost("a");
    hostB =
        new TestHost(
            "b",
            TestPlace.directory("matriarch-actors"),
            ", recovery_end_command: \"cp matriarch.promoted seen; %s >login 2>&1; true\""
                .formatted(LOGIN),
            BY_ROLE);
    var a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = a.systemIdentifier();
    var founded =
        new HistoryEntry(1, 1, new Lsn(0), A, Optional.empty(), "a new cluster", Optional.empty());
    first = a.record(1, A, 1, Optional.of(identifier)).withHistory(List.of(founded));
    a.leads(first);
    a.isReady();
    b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.streams();
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  @Test
  void theTimelineIsNotedBeforeTheServerBecomesPrimary() throws Exception {
    b.leads(b.record(2, B, 2, first.systemIdentifier()));
    b.isReady();

    assertThat(hostB.dataDir().resolve("seen")).hasContent("2 b");
  }

  @Test
  void theSettingsOfThePrimaryApplyBeforeTheServerBecomesOne() throws Exception {
    assertThat(hostB.query("SHOW default_transaction_read_only")).isEqualTo("on");

    b.leads(b.record(2, B, 2, first.systemIdentifier()));
    b.isReady();

    assertThat(hostB.dataDir().resolve("login")).content().contains("pg_hba.conf rejects");
    assertThat(hostB.query("SHOW default_transaction_read_only")).isEqualTo("off");
    assertThat(hostB.query("SHOW work_mem")).isEqualTo("7MB");
    assertThat(Files.exists(hostB.dataDir().resolve("pg_hosts.conf")))
        .isEqualTo(TestPrograms.BINARIES.version().traits().hasHostsFile());
    TestHost.eventually(
        "the new timeline is archived",
        () -> Files.exists(hostB.dataDir().resolve("archived-00000002.history")));
  }

  @Test
  void aPromotionByTheOperatorInAPauseBringsTheSettingsOfThePrimary() throws Exception {
    var paused = new HashMap<>(first.config());
    paused.put("pause", true);
    b.hears(new LeaseView.Theirs(A, first.withConfig(paused)));

    hostB.execute("SELECT pg_promote()");

    TestHost.eventually("the primary's work_mem", () -> hostB.answers("SHOW work_mem", "7MB"));
  }

  @Test
  void aManualPromotionIsFoundByAnAgentThatObservesBeforeItHasTheRecord() throws Exception {
    kit.stop(b.supervisor);
    hostB.execute("SELECT pg_promote()");
    hostB.postgres.stop(false);

    var again = new TestAgent(kit, hostB, hub);
    again.toldLocal("its data", it -> it.systemIdentifier().isPresent());
    again.hears(new LeaseView.Vacant(Optional.of(first)));

    TestHost.eventually(
        "the data directory is to be replaced",
        () -> hostB.postgres.resources().mark().isOf(RebuildMark.Work.DISOWNED));
    kit.stop(again.supervisor);
    assertThat(hostB.dataDir().resolve("standby.signal")).as("it was not started").doesNotExist();
  }
}
