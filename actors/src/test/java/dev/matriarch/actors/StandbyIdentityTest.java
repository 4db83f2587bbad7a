package dev.matriarch.actors;

import static dev.matriarch.postgres.TestHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.conf.ServiceFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The name under which a standby confirms commits is not in its data directory. */
@Tag("postgres")
class StandbyIdentityTest {
  private static final NodeId A = new NodeId("a");
  private static final boolean COPIES_SLOTS =
      TestInstance.BINARIES.version().traits().copiesSlots();
  private static final String SENDERS =
      "SELECT coalesce(min(application_name), '') FROM pg_stat_replication WHERE state ="
          + " 'streaming'";

  private final ActorTestKit kit = TestSystem.create();
  private final TestAgent.Hub hub = new TestAgent.Hub(kit);
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent a;
  private TestAgent b;
  private ClusterRecord record;

  @BeforeEach
  void start() throws Exception {
    var parameters = COPIES_SLOTS ? ", hot_standby_feedback: on, sync_replication_slots: on" : "";
    hostA = new TestHost("a", TestPlace.directory("matriarch-actors"), parameters);
    hostB = new TestHost("b", TestPlace.directory("matriarch-actors"), parameters);
    a = new TestAgent(kit, hostA, hub);
    Map<String, Object> config =
        Map.of("postgresql", Map.of("parameters", Map.of("wal_level", "logical")));
    a.leads(a.record(1, A, 1, Optional.empty()).withConfig(config, 5_000));
    record = a.record(1, A, 1, Optional.of(a.systemIdentifier())).withConfig(config, 5_000);
    a.leads(record);
    a.isReady();
    follow(record);
    b.streams();
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  @Test
  void aCopyOfAStandbyConfirmsNothingAndTakesNoSlot() throws Exception {
    var copy = Files.createDirectory(hostB.root().resolve("copy"));
    Files.setOwner(copy, Files.getOwner(hostB.dataDir()));
    Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rwx------"));
    var source =
        "host=127.0.0.1 port=%d user=repl passfile=%s"
            .formatted(hostB.endpoint().port(), hostB.settings().pgpass());
    run("pg_basebackup", "-d", source, "-D", copy.toString(), "--checkpoint=fast", "--no-sync");
    hostA.execute("ALTER SYSTEM SET synchronous_standby_names = 'b'");
    hostA.execute("SELECT pg_reload_conf()");
    eventually(
        "b is synchronous",
        () -> hostA.answers("SELECT sync_state FROM pg_stat_replication", "sync"));
    kit.stop(b.supervisor);
    hostB.postgres.stop(false);

    var log = copy.resolve("log.txt");
    run(
        "pg_ctl",
        "start",
        "-D",
        copy.toString(),
        "-l",
        log.toString(),
        "-o",
        "-p " + FreePorts.next());
    try {
      eventually(
          "the copy has tried to connect",
          () -> Files.readString(log).matches("(?s).*(started streaming|not found).*"));
      assertThat(hostA.query("SELECT active FROM pg_replication_slots WHERE slot_name = 'b'"))
          .isEqualTo("f");
      assertThat(Files.readString(log)).contains("definition of service \"matriarch:b\" not found");
      var commit =
          CompletableFuture.supplyAsync(
              () ->
                  hostA.answers(
                      "WITH c AS (SELECT pg_logical_emit_message(true, 'p', 'c')) SELECT count(*)"
                          + " FROM c",
                      "1"),
              Thread.ofPlatform()::start);
      eventually(
          "the commit waits",
          () ->
              hostA.answers(
                  "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "t"));
      assertThat(commit).isNotDone();

      follow(record);
      assertThat(commit).succeedsWithin(TestHost.PATIENCE).isEqualTo(true);
    } finally {
      run("pg_ctl", "stop", "-D", copy.toString(), "-m", "immediate");
    }
  }

  @Test
  void aStandbyThatAnOperatorRestartsInAPauseStreamsWithOrWithoutItsAgent() throws Exception {
    pause();
    restartByHand();
    assertThat(hostB.query("SHOW primary_conninfo")).contains(" application_name=b ");

    // A server that the agent starts has the variable again.
    hostB.postgres.stop(false);
    b.hears(new LeaseView.Theirs(A, record));
    eventually(
        "the name is in the service file", () -> usesService() && hostA.answers(SENDERS, "b"));

    pause();
    kit.stop(b.supervisor);
    assertThat(usesService()).as("until the restart").isTrue();
    restartByHand();
  }

  @Test
  void theNextAgentTakesTheNameOutOfTheDataWithoutEndingTheStream() throws Exception {
    var conf = hostB.dataDir().resolve("postgresql.conf");
    var receiver = hostB.process("walreceiver");
    var paused = pause();
    kit.stop(b.supervisor);
    assertThat(conf).content().contains("application_name=b");

    follow(paused);

    eventually("the name has left", () -> !Files.readString(conf).contains("application_name"));
    b.streams();
    assertThat(hostB.process("walreceiver")).isEqualTo(receiver);
  }

  /** Older versions have no slot synchronization, and a skipped test would count as a failure. */
  @TestFactory
  Stream<DynamicTest> fromPostgreSql17() {
    return COPIES_SLOTS
        ? Stream.of(
            DynamicTest.dynamicTest(
                "slot synchronization connects through the service", this::synchronizeSlots))
        : Stream.empty();
  }

  private void synchronizeSlots() throws Exception {
    kit.stop(a.supervisor);
    kit.stop(b.supervisor);
    assertThat(usesService()).isTrue();

    hostA.execute("SELECT pg_create_logical_replication_slot('s', 'pgoutput', failover => true)");

    eventually(
        "b has the slot",
        () -> hostB.answers("SELECT count(*) FROM pg_replication_slots WHERE synced", "1"));
  }

  @Test
  void aLostServiceFileIsWrittenAgain() throws Exception {
    var sender = hostA.query("SELECT pid FROM pg_stat_replication");
    Files.delete(hostB.postgres.agentDir().resolve(ServiceFile.NAME));
    hostA.execute("SELECT pg_terminate_backend(%s)".formatted(sender));

    eventually("b has reconnected", () -> hostA.answers(SENDERS + " AND pid <> " + sender, "b"));
  }

  @Test
  void theUsersOwnServicesStayUsableBesideTheStandbys() throws Exception {
    kit.stop(b.supervisor);
    var user = OsUser.of(hostB.dataDir());
    var file =
        new ServiceFile(hostB.postgres.agentDir().resolve(ServiceFile.NAME), hostB.dataDir());
    var own = hostB.root().resolve("own.conf");
    var inherited = Map.of(ServiceFile.VARIABLE, own.toString());
    var odd = "a ]b'c@d=e";
    for (var name : List.of("first", "second")) {
      Files.writeString(own, "application_name=stray\n[mine]\napplication_name=%s".formatted(name));
      file.copyOwnOf(user, inherited);
      file.define(List.of("b", odd));

      assertThat(nameBy("mine", file)).isEqualTo(name);
      assertThat(nameBy("matriarch:" + odd, file)).isEqualTo(odd);
    }

    if (user.switchTo().isPresent()) {
      Files.setPosixFilePermissions(own, PosixFilePermissions.fromString("rw-------"));
      file.copyOwnOf(user, inherited);
      assertThat(file.file())
          .as("of a file that only root can read")
          .content()
          .doesNotContain("[mine]");

      assertThat(file.isReadableFor(user)).isTrue();
      Files.setPosixFilePermissions(
          hostB.postgres.agentDir(), PosixFilePermissions.fromString("rwx------"));
      assertThat(file.isReadableFor(user)).isFalse();
    }
  }

  private void follow(ClusterRecord known) {
    b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, known));
  }

  private ClusterRecord pause() throws Exception {
    var config = new HashMap<>(record.config());
    config.put("pause", true);
    var paused = record.withConfig(config, record.ttlMs());
    b.hears(new LeaseView.Theirs(A, paused));
    eventually("b is paused", () -> b.view().self().paused());
    return paused;
  }

  private void restartByHand() throws Exception {
    var sender = hostA.query("SELECT pid FROM pg_stat_replication");
    var log = hostB.dataDir().resolve("by-hand.log");
    run("pg_ctl", "restart", "-D", hostB.dataDir().toString(), "-l", log.toString());
    eventually("b streams again", () -> hostA.answers(SENDERS + " AND pid <> " + sender, "b"));
  }

  private boolean usesService() {
    return hostB.answers(
        "SELECT current_setting('primary_conninfo') ~ 'service=matriarch:b '", "t");
  }

  private String nameBy(String service, ServiceFile file) {
    var conninfo =
        "host=127.0.0.1 port=%d user=postgres passfile=%s service='%s'"
            .formatted(
                hostB.endpoint().port(), hostB.settings().pgpass(), service.replace("'", "\\'"));
    return run(file.environment(), "psql", "-XAtc", "SHOW application_name", conninfo);
  }

  private void run(String program, String... arguments) {
    var _ = run(Map.of(), program, arguments);
  }

  private String run(Map<String, String> environment, String program, String... arguments) {
    var argv = new ArrayList<>(List.of(TestInstance.BINARIES.program(program)));
    argv.addAll(List.of(arguments));
    var command = new PgCommand(OsUser.of(hostB.dataDir()).switchTo(), argv, environment);
    return switch (command.runToSuccess(TestHost.PATIENCE)) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) -> throw new AssertionError(reason);
    };
  }
}
