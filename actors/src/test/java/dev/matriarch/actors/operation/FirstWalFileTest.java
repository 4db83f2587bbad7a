package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * When a standby is configured to create WAL files without zero-filling them. No server runs in
 * these tests.
 */
@Tag("postgres")
class FirstWalFileTest {
  private static final Duration FOLLOWED = Duration.ofMinutes(1);
  private static final Duration DUE = FOLLOWED.plusSeconds(1);
  private static final String OFF = "wal_init_zero = 'off'";

  private static final NodeId LEADER = new NodeId("b");

  private final TestHost host;
  private final DrivenNode node;
  private final FirstWalFile file;

  FirstWalFileTest() throws IOException {
    host = new TestHost("a");
    node = TestSystem.node(host.name(), Set.of(host.name(), LEADER), Map.of());
    node.now = FOLLOWED;
    file = new FirstWalFile(host.postgres, new Problems());
  }

  @BeforeEach
  void follow() throws IOException {
    Files.createDirectories(host.dataDir());
    Files.writeString(host.dataDir().resolve("postgresql.conf"), "# The operator's own.\n");
    host.postgres.follow(
        host.dynamic(), new Upstream(host.name(), host.endpoint(), RestoreLimit.NONE, true), true);
    assertThat(configuration()).contains(OFF);
    node.lease(new LeaseView.Theirs(LEADER, Samples.record(Samples.TIMELINE)));
    node.members(Statuses.primary(LEADER, host.endpoint(), Samples.TIMELINE));
    node.see(Samples.standby());
    node.begins(Operation.FOLLOW);
    file.look(node.state, FOLLOWED);
    node.end(new Learned.Nothing());
  }

  @AfterEach
  void close() throws IOException {
    host.close();
  }

  @Test
  void zeroFillingIsOffOnlyUntilTheStandbyHasTheNewTimeline() throws Exception {
    node.lease(new LeaseView.Theirs(LEADER, Samples.record(Samples.TIMELINE + 1)));
    look(Samples.standby(), DUE);
    assertThat(configuration()).contains(OFF);

    look(Samples.streaming(Samples.TIMELINE + 1), DUE.plusSeconds(1));
    awaitDefault();
  }

  /** A fenced server must not reload its configuration. */
  @Test
  void aFencedServerIsNotReconfigured() throws Exception {
    fence();
    node.end(new Learned.Closed());
    look(Samples.standby(), DUE);
    fence();
    look(Samples.standby(), DUE);
    assertThat(configuration()).contains(OFF);

    node.end(new Learned.Open());
    look(Samples.standby(), DUE.plusSeconds(1));
    awaitDefault();
  }

  @Test
  void aPromotionTurnsZeroFillingOnAgain() throws Exception {
    look(Samples.primary(), DUE);
    awaitDefault();
  }

  @Test
  void changedSettingsKeepItOffUnlessTheyConfigureIt() throws Exception {
    var conf = new PgConf(host.dataDir(), TestPrograms.BINARIES.version());
    conf.configure(new TreeMap<>());
    assertThat(configuration()).contains(OFF, LoadedFiles.SKIPS_ZERO_FILL);

    conf.configure(new TreeMap<>(Map.of(PgConf.WAL_INIT_ZERO, "off")));
    conf.resetZeroFill();
    assertThat(configuration()).contains(OFF).doesNotContain(LoadedFiles.SKIPS_ZERO_FILL);
  }

  private void look(Observation.Seen seen, Duration now) {
    node.see(Samples.loaded(seen, new LoadedFiles(0, Instant.EPOCH, true, false)));
    file.look(node.state, now);
  }

  private void awaitDefault() throws Exception {
    TestHost.eventually("the default", () -> !configuration().contains("_zero"));
  }

  private void fence() {
    node.orders(
        new ElectionOrders(
            Optional.of(new Ballot(6, LEADER, new StoreId("b"))),
            Optional.empty(),
            Optional.empty()));
    node.see(Samples.standby());
    node.begins(Operation.FENCE);
    node.orders(ElectionOrders.NONE);
  }

  private String configuration() throws IOException {
    return Files.readString(host.dataDir().resolve("postgresql.conf"));
  }
}
