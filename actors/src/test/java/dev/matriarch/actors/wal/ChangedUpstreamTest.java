package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Members;
import dev.matriarch.actors.TestAgent;
import dev.matriarch.actors.TestSystem;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standby arrives at the wanted upstream and files, whatever has failed on the way. */
@Tag("postgres")
class ChangedUpstreamTest {
  private static final String RELOAD = "the reload";
  private static final String IDENT = "operators alice postgres";

  private final ActorTestKit kit = TestSystem.create();
  private final TestAgent.Hub hub = new TestAgent.Hub(kit);
  private final PlainServer source = WalScene.server("a", TestPrograms.BINARIES.directory());
  private final TestHost leader = source.host();
  private final TestHost host =
      new TestHost(
          "b", TestPlace.directory("matriarch-actors"), "", "  pg_ident: [%s]\n".formatted(IDENT));

  private String address = "127.0.0.1";
  private int timeline = 1;
  private int round;

  ChangedUpstreamTest() throws Exception {}

  @BeforeEach
  void copy() throws Exception {
    WalStatesTest.initialize(source);
    source.copyTo(new PlainServer(host));
  }

  @AfterEach
  void close() throws Exception {
    try (leader;
        host) {
      kit.shutdownTestKit();
    }
  }

  /** As a member that returns after a switchover, and first follows the leader that it knew. */
  @Test
  void aNewAgentEndsAReceiverThatHasOutlivedItsSetting() throws Exception {
    source.startStandby();
    var stall = host.dataDir().resolve("stall");
    var dynamic = withSlowArchive(leader.dataDir().resolve("pg_wal"), stall);
    PgFixture.assertDone(host.postgres.startStandby(dynamic, Optional.of(upstream()), _ -> {}));
    awaitStream();

    Files.createFile(stall);
    leader.execute("SELECT pg_promote()");
    leader.execute("INSERT INTO t VALUES (1)");
    leader.execute("SELECT pg_switch_wal()");
    TestHost.eventually(
        "replay asks the archive for the next timeline",
        () -> Files.exists(Path.of(stall + ".reached")));
    address = "localhost";
    PgFixture.assertDone(host.postgres.follow(dynamic, upstream(), false));
    TestHost.eventually(
        "the reload", () -> host.query("SHOW primary_conninfo").contains("host=localhost"));
    Files.delete(stall);
    TestHost.eventually(
        "the old connection continues",
        () ->
            host.answers(
                "SELECT concat(sender_host, ' ', received_tli) FROM pg_stat_wal_receiver",
                "127.0.0.1 2"));

    timeline = 2;
    var _ = startAgent();
    awaitStream();
  }

  @Test
  @Tag("server")
  void eachFailedWriteAndReloadIsMadeUpForByTheSameAgentOrTheNext() throws Exception {
    source.start();
    var dynamic = DynamicSettingsReader.read(config()).settings();
    PgFixture.assertDone(host.postgres.startStandby(dynamic, Optional.of(upstream()), _ -> {}));
    var agent = startAgent();
    awaitWanted(agent);
    var pgpass = host.settings().pgpass().toString();
    for (var isKilled : List.of(true, false)) {
      for (var step : List.of(pgpass, "postgresql.conf", "pg_hba.conf", "pg_ident.conf", RELOAD)) {
        round++;
        agent = converge(agent, step, isKilled);
      }
      for (var step : List.of("postgresql.conf", RELOAD)) {
        address = address.equals("localhost") ? "127.0.0.1" : "localhost";
        agent = converge(agent, step, isKilled);
      }
    }
  }

  /** Announces the change while {@code step} fails, and returns the agent that has completed it. */
  private TestAgent converge(TestAgent agent, String step, boolean isKilled) throws Exception {
    var base = host.dataDir().resolve("postgresql.base.conf");
    var valid = Files.readString(base);
    var file = host.dataDir().resolve(step);
    var obstacle = AtomicWriter.unfinished(file);
    var rejected = rejectedReloads();
    if (step.equals(RELOAD)) {
      Files.writeString(base, valid + "a syntax error\n");
    } else {
      Files.createDirectories(obstacle.resolve("obstacle"));
      if (!step.matches("postgresql.conf|pg_hba.conf")) {
        Files.delete(file); // its content does not change
      }
    }
    announce(agent);
    TestHost.eventually(
        "a failure of " + step, () -> hasFailed(agent) || rejectedReloads() > rejected);
    if (isKilled) {
      kit.stop(agent.supervisor);
    }
    if (step.equals(RELOAD)) {
      Files.writeString(base, valid);
    } else {
      Files.delete(obstacle.resolve("obstacle"));
      Files.deleteIfExists(obstacle);
    }
    var next = isKilled ? startAgent() : agent;
    awaitWanted(next);
    return next;
  }

  private void awaitWanted(TestAgent agent) throws Exception {
    TestHost.eventually(
        "the settings of round " + round,
        () -> host.answers("SHOW work_mem", (round + 1) + "MB") && !hasFailed(agent));
    awaitStream();
    agent.decides("following a leader");
    assertThat(host.dataDir().resolve("pg_hba.conf")).content().contains(hbaLine());
    assertThat(host.dataDir().resolve("pg_ident.conf")).content().contains(IDENT);
    assertThat(host.settings().pgpass()).exists();
  }

  private static boolean hasFailed(TestAgent agent) {
    return agent.view.get().flatMap(it -> it.self().conditions()).orElse(List.of()).stream()
        .anyMatch(it -> it.code().equals("operation_failed"));
  }

  private long rejectedReloads() throws IOException {
    return Files.readAllLines(host.postgres.resources().guardian().serverLog()).stream()
        .filter(it -> it.contains("no changes were applied"))
        .count();
  }

  private TestAgent startAgent() {
    var agent = new TestAgent(kit, host, hub);
    announce(agent);
    return agent;
  }

  private void announce(TestAgent agent) {
    hub.ref.tell(
        new Members.Publish(
            new StatusBuilder(leader.name())
                .running(PgRole.PRIMARY, timeline)
                .postgres(Optional.of(upstream().postgres()))
                .ready(true)
                .build()));
    var identifier = ControlFile.read(host.dataDir()).map(ControlData::systemIdentifier);
    var record = agent.record(timeline, leader.name(), timeline, identifier);
    agent.hears(new LeaseView.Theirs(leader.name(), record.withConfig(config(), 5_000)));
  }

  private Map<String, Object> config() {
    var parameters = Map.of("max_connections", 100, "work_mem", (round + 1) + "MB");
    var hba = List.of("host all all 127.0.0.1/32 scram-sha-256", hbaLine());
    return Map.of(
        "postgresql", Map.of("use_slots", false, "parameters", parameters, "pg_hba", hba));
  }

  private String hbaLine() {
    return "host all user%d 127.0.0.1/32 reject".formatted(round);
  }

  private static DynamicSettings withSlowArchive(Path archive, Path stall) {
    var command =
        "while [ -e %s ]; do touch %<s.reached; sleep 0.1; done; cp %s/%%f %%p"
            .formatted(stall, archive);
    var section = Map.of("use_slots", false, "parameters", Map.of("restore_command", command));
    return DynamicSettingsReader.read(Map.of("postgresql", section)).settings();
  }

  private Upstream upstream() {
    var endpoint = new Endpoint(address, leader.endpoint().port());
    return new Upstream(leader.name(), endpoint, RestoreLimit.NONE, true);
  }

  private void awaitStream() throws Exception {
    var sender = "SELECT min(sender_host) FROM pg_stat_wal_receiver WHERE status = 'streaming'";
    TestHost.eventually(
        "the stream from " + address,
        () -> host.answers("SELECT coalesce((%s), '')".formatted(sender), address));
  }
}
