package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
  private static final Duration EARLY = FOLLOWED.plusMillis(9_900);
  private static final Duration DUE = FOLLOWED.plusSeconds(10);
  private static final String OFF = "wal_init_zero = 'off'";

  private static final NodeId LEADER = new NodeId("b");

  private final TestHost host;
  private final DrivenNode node;
  private final FirstWalFile file;

  FirstWalFileTest() throws IOException {
    host = new TestHost("a");
    node = node(Map.of());
    file = new FirstWalFile(host.postgres);
  }

  private DrivenNode node(Map<String, Object> parameters) {
    var configuration = Map.<String, Object>of("postgresql", Map.of("parameters", parameters));
    var started = TestSystem.node(host.name(), Set.of(host.name(), LEADER), configuration);
    started.now = FOLLOWED;
    return started;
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
  void zeroFillingIsOffOnlyForTheFirstWalFile() throws Exception {
    file.look(node.state, EARLY);
    assertThat(configuration()).contains(OFF);
    file.look(node.state, DUE);
    TestHost.eventually("the default", () -> !configuration().contains("wal_init_zero"));
  }

  /** A fenced server must not reload its configuration. */
  @Test
  void aFencedServerIsNotReconfigured() throws Exception {
    fence();
    node.end(new Learned.Closed());
    file.look(node.state, DUE);
    fence();
    file.look(node.state, DUE);
    assertThat(configuration()).contains(OFF);
    node.end(new Learned.Open());
    file.look(node.state, DUE);
    TestHost.eventually("the default", () -> !configuration().contains("wal_init_zero"));
  }

  @Test
  void aPromotionTurnsZeroFillingOnAgain() throws Exception {
    node.lease(new LeaseView.Mine(Ballot.NONE, DUE, Samples.record(Samples.TIMELINE + 1)));
    node.see(Samples.standby());
    node.begins(Operation.PROMOTE);
    file.look(node.state, FOLLOWED);
    node.end(new Learned.Nothing());
    file.look(node.state, FOLLOWED.plusSeconds(1));
    TestHost.eventually("the default", () -> !configuration().contains("wal_init_zero"));
  }

  @Test
  void aConfiguredWalInitZeroIsKept() throws Exception {
    file.look(node(Map.of("wal_init_zero", "off")).state, DUE);
    var patience = System.nanoTime() + Duration.ofMillis(300).toNanos();
    while (System.nanoTime() < patience) {
      assertThat(configuration()).contains(OFF);
    }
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
