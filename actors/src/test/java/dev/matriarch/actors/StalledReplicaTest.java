package dev.matriarch.actors;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One agent, whose leader is a plain server. */
@Tag("postgres")
class StalledReplicaTest {
  private static final NodeId A = new NodeId("a");
  private static final String CREATE_SLOT = "SELECT pg_create_physical_replication_slot('b', true)";
  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('b')";

  private final ActorTestKit kit = TestSystem.create();
  private PgFixture fixture;
  private PgFixture.Node primary;
  private TestHost host;
  private TestAgent agent;

  @BeforeEach
  void start() throws Exception {
    fixture = new PgFixture();
    primary = fixture.primary("a");
    primary.execute(CREATE_SLOT);
    host =
        new TestHost(
            "b",
            TestPlace.directory("matriarch-actors"),
            ", restore_command: \"false\", logging_collector: \"on\", log_destination: csvlog");
    var hub = new TestAgent.Hub(kit);
    agent = new TestAgent(kit, host, hub);
    hub.ref.tell(new Members.Publish(Statuses.primary(A, primary.endpoint(), 1)));
    agent.hears(
        new LeaseView.Theirs(
            A, agent.record(1, A, 1, Optional.of(primary.status().systemIdentifier()))));
    agent.streams();
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    host.close();
    fixture.close();
  }

  @Test
  void eachCauseIsReportedUntilItIsGone() throws Exception {
    var missing = stopByMissingFile();
    reports(missing.toString());
    primary.execute(DROP_SLOT);
    Files.createFile(missing);
    reports("replication slot \"b\" does not exist");
    primary.execute(CREATE_SLOT);
    agent.streams();
    TestHost.eventually("no trouble", () -> agent.view().self().trouble().isEmpty());
  }

  @Test
  void walThatNeitherTheLeaderNorTheArchiveHasIsReported() throws Exception {
    var missing = stopByMissingFile();
    primary.execute("ALTER SYSTEM SET wal_keep_size = 0");
    primary.execute("SELECT pg_reload_conf()");
    primary.execute(DROP_SLOT);
    for (var i = 0; i < 3; i++) {
      primary.execute("SELECT pg_switch_wal()");
      primary.execute("CHECKPOINT");
    }
    primary.execute(CREATE_SLOT);
    Files.createFile(missing);
    reports("the member is reinitialized after");
  }

  @Test
  void theCloneOfAStandbyLeaderWaitsUntilItFits() throws Exception {
    var record = agent.record(2, host.name(), 1, Optional.of(primary.status().systemIdentifier()));
    var config = new HashMap<>(record.config());
    config.put("standby_cluster", Map.of("host", "127.0.0.1", "port", primary.endpoint().port()));
    agent.leads(record.withConfig(config, record.ttlMs()));
    TestHost.eventually("it leads", () -> agent.view().self().role() == PgRole.STANDBY_LEADER);

    cloneAfterShortage();
  }

  @Test
  void aCloneWaitsUntilItFitsBesideTheOldData() throws Exception {
    cloneAfterShortage();
  }

  private void cloneAfterShortage() throws Exception {
    var large = host.dataDir().resolve("large");
    try (var file = new RandomAccessFile(large.toFile(), "rw")) {
      file.setLength(Files.getFileStore(large).getTotalSpace() + 1);
    }
    host.postgres.resources().mark().set(RebuildMark.Work.DISOWNED, host.dataDir());
    host.postgres.stop(false);
    reports("not enough disk space");
    Files.delete(large);
    agent.streams();
  }

  private Path stopByMissingFile() throws Exception {
    var missing = host.root().resolve("missing.conf");
    Files.writeString(
        host.dataDir().resolve("postgresql.base.conf"),
        "include '%s'\n".formatted(missing),
        StandardOpenOption.APPEND);
    host.postgres.stop(false);
    PgFixture.eventually(
        () -> primary.status().slots().stream().noneMatch(ReplicationSlot::active));
    return missing;
  }

  private void reports(String text) throws Exception {
    TestHost.eventually(text, () -> agent.view().self().trouble().orElse("").contains(text));
  }
}
