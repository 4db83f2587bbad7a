package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.server.Probe;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The observations of a real server in each of its states. */
@Tag("postgres")
class ProbeTest {
  private ActorTestKit kit;
  private TestHost host;
  private TestProbe<Observation> watcher;
  private ActorRef<Probe.Command> probe;
  private long epoch;

  @BeforeEach
  void start() throws Exception {
    kit = TestSystem.create();
    host = new TestHost("a");
    watcher = kit.createTestProbe();
    probe = kit.spawn(Probe.create(host.postgres, watcher.ref()::tell));
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    host.close();
  }

  @Test
  void seesEachStateOfAPostgres() throws Exception {
    assertThat(look()).isEqualTo(new Seen.NoData(false));

    var deadline = HostClock.bootMillis() + 600_000;
    done(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
    var primary = (Seen.Up) look();
    assertThat(primary.status().role())
        .isInstanceOfSatisfying(
            InstanceStatus.Primary.class, it -> assertThat(it.timeline()).isEqualTo(1));
    var id = primary.status().systemIdentifier();
    assertThat(host.query("SHOW max_connections")).isEqualTo("50");

    host.kill();
    TestHost.eventually("dead", () -> look() instanceof Seen.Down);
    down(id, Shutdown.PRIMARY_UNCLEAN);

    done(host.postgres.startPrimary(host.dynamic(), StandbyNames.NONE, () -> deadline, _ -> {}));
    assertThat(look()).isInstanceOf(Seen.Up.class);
    var written = Lsn.parse(host.query("SELECT pg_current_wal_insert_lsn()"));
    done(host.postgres.stop(false));
    assertThat(down(id, Shutdown.PRIMARY_CLEAN).newest().lsn())
        .as("where all that was written ends")
        .isGreaterThanOrEqualTo(written);

    var mark = host.postgres.resources().mark();
    mark.set(RebuildMark.Work.CLONE, host.dataDir());
    assertThat(look()).as("half made").isEqualTo(new Seen.NoData(true));

    done(host.postgres.startStandby(host.dynamic(), Optional.empty(), _ -> {}));
    var standby = (Seen.Up) look();
    assertThat(standby.status().role()).isInstanceOf(InstanceStatus.Standby.class);
    assertThat(mark.isSet()).as("it was seen consistent").isFalse();

    Files.createFile(host.dataDir().resolve("promote"));
    assertThat(look()).as("an order that waits").isEqualTo(new Seen.Promoting());
    Files.delete(host.dataDir().resolve("promote"));

    done(host.postgres.stop(false));
    down(id, Shutdown.STANDBY);

    Files.delete(host.dataDir().resolve("global/pg_control"));
    assertThat(look())
        .isInstanceOfSatisfying(Seen.Unusable.class, it -> assertThat(it.mayRun()).isFalse());
  }

  @Test
  void dataWhoseTablespaceIsNotMountedIsUnusable() throws Exception {
    var deadline = HostClock.bootMillis() + 600_000;
    done(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
    var location = Files.createDirectory(host.root().resolve("fast"));
    PgFixture.own(location);
    host.execute("CREATE TABLESPACE fast LOCATION '%s'".formatted(location));
    done(host.postgres.stop(false));

    var disk = Files.move(location, host.root().resolve("disk"));
    assertThat(look()).isInstanceOf(Seen.Unusable.class);
    Files.createDirectory(location);
    assertThat(look().toString()).contains("the tablespace in %s is missing".formatted(location));

    Files.move(disk, location, StandardCopyOption.REPLACE_EXISTING);
    assertThat(look()).isInstanceOf(Seen.Down.class);
  }

  @Test
  void aServerWithoutItsLockFileIsNotTakenForStopped() throws Exception {
    var deadline = HostClock.bootMillis() + 600_000;
    done(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
    var hidden = List.of("postmaster.pid", "global/pg_control");
    for (var name : hidden) {
      Files.move(host.dataDir().resolve(name), host.dataDir().resolve(name + ".hidden"));
    }
    var seen = look();
    for (var name : hidden) {
      Files.move(host.dataDir().resolve(name + ".hidden"), host.dataDir().resolve(name));
    }
    assertThat(seen)
        .isInstanceOfSatisfying(Seen.Unusable.class, it -> assertThat(it.mayRun()).isTrue());
  }

  @Test
  void dataThatCannotStartAsAStandbyIsNotAdopted() throws Exception {
    done(host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    done(host.postgres.stop(false));
    TestInstance.run(
        PgFixture.OS_USER, TestInstance.BINARIES.program("pg_resetwal"), host.dataDir().toString());

    assertThat(look())
        .isInstanceOfSatisfying(
            Seen.Unusable.class, it -> assertThat(it.reason()).contains("wal_level = replica"));
  }

  @Test
  void aFrozenPrimaryIsSilentAndNoStandbyAndManyRequestsMeanwhileAreOneMoreLook() throws Exception {
    var deadline = HostClock.bootMillis() + 600_000;
    done(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
    assertThat(look()).isInstanceOf(Seen.Up.class);
    var server = ProcessHandle.of(host.postmaster()).orElseThrow();
    var backends = server.descendants().toList();
    signal("STOP", server);
    backends.forEach(it -> signal("STOP", it));
    try {
      assertThat(look())
          .isInstanceOfSatisfying(
              Seen.Unresponsive.class, it -> assertThat(it.asPrimary()).isTrue());
      var first = ++epoch;
      probe.tell(new Probe.Look(first, Optional.empty(), Optional.empty()));
      for (var i = 0; i < 50; i++) {
        probe.tell(new Probe.Look(++epoch, Optional.empty(), Optional.empty()));
      }
      assertThat(watcher.receiveMessage(TestHost.PATIENCE).epoch()).isEqualTo(first);
      assertThat(watcher.receiveMessage(TestHost.PATIENCE).epoch()).isEqualTo(epoch);
    } finally {
      backends.forEach(it -> signal("CONT", it));
      signal("CONT", server);
    }
    TestHost.eventually("thawed", () -> look() instanceof Seen.Up);
  }

  @Test
  void manuallyPromotedDataIsUnusable() throws Exception {
    var deadline = HostClock.bootMillis() + 600_000;
    done(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
    done(host.postgres.stop(false));
    done(host.postgres.startStandby(host.dynamic(), Optional.empty(), _ -> {}));
    host.query("SELECT pg_promote()");
    host.kill();
    var others = List.of(entry(1, host.name()), entry(2, new NodeId("other")));
    var own = List.of(entry(1, host.name()), entry(2, host.name()));
    var down = new AtomicReference<Seen>();
    TestHost.eventually(
        "dead",
        () -> {
          down.set(look(own));
          return down.get() instanceof Seen.Down;
        });
    assertThat(down.get())
        .as("also before the first checkpoint on its timeline")
        .isInstanceOfSatisfying(
            Seen.Down.class,
            it -> {
              assertThat(it.newest().timeline()).isEqualTo(2);
              assertThat(it.shutdown()).isEqualTo(Shutdown.PRIMARY_UNCLEAN);
            });

    done(host.postgres.promotionFile().write(2));
    assertThat(look(others)).as("of an earlier day").isInstanceOf(Seen.Down.class);
    done(host.postgres.promotionFile().write(1));

    var promoted = new Seen.NoData(true, false, false, true);
    assertThat(look(others)).isEqualTo(promoted);
    assertThat(look(own)).as("it stays so").isEqualTo(promoted);
    assertThat(host.postgres.resources().mark().isOf(RebuildMark.Work.DISOWNED)).isTrue();
    assertThat(host.dataDir().resolve("PG_VERSION")).exists();

    var accepted =
        new RecordChange.Replace(7, "1", 15, 2, List.of(host.name())).apply(record(others));
    assertThat(look(accepted)).as("other data was accepted").isEqualTo(promoted);
    host.postgres.generationFile().write(7);
    assertThat(look(accepted)).isInstanceOf(Seen.Down.class);
    assertThat(host.postgres.resources().mark().isSet()).isFalse();

    Files.writeString(host.dataDir().resolve("matriarch.generation"), "");
    assertThat(look(accepted)).as("an unknown generation").isInstanceOf(Seen.Unusable.class);
  }

  @Test
  void theFirstLookFindsNothingOfAnAgentThatWasKilled() throws Exception {
    var secret = Files.createFile(host.postgres.agentDir().resolve("secret-" + UUID.randomUUID()));
    Files.createDirectory(host.dataDir());
    Files.createFile(host.dataDir().resolve("pgsql_tmp.postgresql.conf"));
    assertThat(look()).isEqualTo(new Seen.NoData(false));
    assertThat(secret).doesNotExist();
  }

  private static HistoryEntry entry(int timeline, NodeId leader) {
    return new HistoryEntry(
        timeline, timeline, Lsn.ZERO, leader, Optional.empty(), "", Optional.empty());
  }

  private static void signal(String name, ProcessHandle process) {
    try {
      new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start().waitFor();
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private Seen.Down down(String identifier, Shutdown how) {
    var down = (Seen.Down) look();
    assertThat(down.systemIdentifier()).isEqualTo(identifier);
    assertThat(down.newest().timeline()).isEqualTo(1);
    assertThat(down.shutdown()).isEqualTo(how);
    return down;
  }

  private Seen look() {
    return look(List.of());
  }

  private Seen look(List<HistoryEntry> history) {
    return look(record(history));
  }

  private static ClusterRecord record(List<HistoryEntry> history) {
    return new ClusterRecord(
        2,
        Optional.empty(),
        Optional.empty(),
        2,
        VoterSet.withUnknownStores(Set.of()),
        Optional.empty(),
        Optional.empty(),
        history,
        10_000,
        Optional.empty(),
        Map.of());
  }

  private Seen look(ClusterRecord record) {
    probe.tell(new Probe.Look(++epoch, Optional.of(record), Optional.empty()));
    var observation = watcher.receiveMessage(TestHost.PATIENCE);
    assertThat(observation.epoch()).isEqualTo(epoch);
    return observation.seen();
  }

  private static void done(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
  }
}
