package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.TestHost;
import dev.matriarch.actors.postgres.Upstream;
import dev.matriarch.protocol.lifecycle.OperationRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a standby makes WAL files without filling them. Here no server runs that would read it. */
class FirstWalFileTest {
  private static final Duration FOLLOWED = Duration.ofMinutes(1);
  private static final Duration EARLY = FOLLOWED.plusMillis(9_900);
  private static final Duration DUE = FOLLOWED.plusSeconds(10);
  private static final String OFF = "wal_init_zero = 'off'";

  private final TestHost host;
  private final NodeState knowledge;
  private final FirstWalFile file;

  FirstWalFileTest() throws IOException {
    host = new TestHost("a");
    knowledge = knowledge(Map.of());
    file = new FirstWalFile(host.postgres);
  }

  private NodeState knowledge(Map<String, Object> parameters) {
    var configuration = Map.<String, Object>of("postgresql", Map.of("parameters", parameters));
    return new NodeState(host.name(), false, Set.of(host.name()), configuration);
  }

  @BeforeEach
  void follow() throws IOException {
    Files.createDirectories(host.dataDir());
    Files.writeString(host.dataDir().resolve("postgresql.conf"), "# The operator's own.\n");
    host.postgres.follow(
        host.dynamic(), new Upstream(host.name(), host.endpoint(), RestoreLimit.NONE), true);
    assertThat(configuration()).contains(OFF);
    knowledge.begins(new Decision.Follow(host.name(), "test"));
    file.look(knowledge, FOLLOWED);
    ended(Operation.FOLLOW, new Learned.Nothing());
  }

  @AfterEach
  void close() throws IOException {
    host.close();
  }

  @Test
  void itIsForTheFirstFileOnly() throws Exception {
    file.look(knowledge, EARLY);
    assertThat(configuration()).contains(OFF);
    file.look(knowledge, DUE);
    TestHost.eventually("the default", () -> !configuration().contains("wal_init_zero"));
  }

  /** It must not read its configuration again. */
  @Test
  void aServerThatIsFencedIsLeftAlone() throws Exception {
    knowledge.begins(new Decision.Fence("test"));
    ended(Operation.FENCE, new Learned.Closed());
    file.look(knowledge, DUE);
    knowledge.begins(new Decision.Fence("test"));
    file.look(knowledge, DUE);
    assertThat(configuration()).contains(OFF);
    ended(Operation.FENCE, new Learned.Open());
    file.look(knowledge, DUE);
    TestHost.eventually("the default", () -> !configuration().contains("wal_init_zero"));
  }

  @Test
  void aPrimaryFillsItsFilesSoon() throws Exception {
    knowledge.begins(new Decision.Promote(1, 2, "test"));
    file.look(knowledge, FOLLOWED);
    ended(Operation.PROMOTE, new Learned.Nothing());
    file.look(knowledge, FOLLOWED.plusSeconds(1));
    TestHost.eventually("the default", () -> !configuration().contains("wal_init_zero"));
  }

  @Test
  void whatIsConfiguredStays() throws Exception {
    file.look(knowledge(Map.of("wal_init_zero", "off")), DUE);
    var patience = System.nanoTime() + Duration.ofMillis(300).toNanos();
    while (System.nanoTime() < patience) {
      assertThat(configuration()).contains(OFF);
    }
  }

  private void ended(Operation operation, Learned learned) {
    var result = new OperationResult(operation, new Outcome.Done(""), learned);
    OperationRules.of(result, knowledge, FOLLOWED);
  }

  private String configuration() throws IOException {
    return Files.readString(host.dataDir().resolve("postgresql.conf"));
  }
}
