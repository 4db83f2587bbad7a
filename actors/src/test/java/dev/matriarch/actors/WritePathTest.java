package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.FrozenDisk;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader whose PostgreSQL runs and does not commit, on real PostgreSQL and real disks. */
@Tag("postgres")
class WritePathTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final LeaseView NOBODY = new LeaseView.Vacant(Optional.empty());

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private FrozenDisk disk;
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent a;
  private ClusterRecord record;

  @BeforeEach
  void start() throws Exception {
    disk = FrozenDisk.make();
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    hostA = new TestHost("a", disk.root);
    hostB = new TestHost("b");
    a = new TestAgent(kit, hostA, hub);
    a.hears(NOBODY);
    a.decides("the data directory is empty;");
    a.leads(record(Optional.empty()));
    var identifier = a.systemIdentifier();
    record = record(Optional.of(identifier));
    a.leads(record);
    a.isReady();
  }

  @AfterEach
  void stop() throws Exception {
    disk.thaw();
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
    disk.close();
  }

  private ClusterRecord record(Optional<String> identifier) {
    var plain = a.record(1, A, 1, identifier);
    var config = new HashMap<>(plain.config());
    config.put("commit_timeout", 1);
    return new RecordChange.Configure(config, 5_000).apply(plain);
  }

  private void configure(String key, Object value) {
    var config = new HashMap<>(record.config());
    config.put(key, value);
    record = new RecordChange.Configure(config, 5_000).apply(record);
    a.leads(record);
  }

  private TestAgent withStandby() throws Exception {
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, record));
    b.streams();
    a.forgetTold();
    return b;
  }

  private LeadershipRequest.GiveUp givenUp() {
    return a.told(
        "the lease given up",
        it -> it instanceof LeadershipRequest.GiveUp gone ? Optional.of(gone) : Optional.empty());
  }

  @Test
  void aFrozenPostmasterIsStoppedCleanlyAndTheLeaderStepsDown() throws Exception {
    withStandby();
    hostA.signal("STOP");
    var gone = givenUp();
    assertThat(gone.successor()).contains(B);
    assertThat(gone.because())
        .contains("no commit has succeeded for 1 s: a new connection gets no response");
    a.decides("releasing the leader lease: no commit has succeeded for 1 s");
    assertThat(hostA.control()).isEqualTo("SHUT_DOWN");
  }

  @Test
  void withoutACandidateTheLeaderStaysReportsWhyAndRestartsPostgres() throws Exception {
    hostA.signal("STOP");
    a.decides("no failover candidate is available");
    assertThat(a.view().self().trouble().orElseThrow()).contains("no failover candidate");
    assertThat(a.view().writePath().failingFor()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    hostA.signal("CONT");
    a.decides("the leader with the lock");
    TestHost.eventually("no trouble", () -> a.view().self().trouble().isEmpty());
    assertThat(a.view().writePath().failingFor()).isZero();

    // A smart shutdown, which waits for clients to disconnect.
    var before = hostA.postmaster();
    try (var client = hostA.connect()) {
      hostA.signal("TERM");
      TestHost.eventually("somebody is let in", () -> hostA.answers("SELECT 1", "1"));
      assertThat(client.isValid(1)).isFalse();
    }
    assertThat(hostA.postmaster()).isNotEqualTo(before);
    assertThat(hostA.query("SELECT pg_is_in_recovery()")).isEqualTo("f");
    a.decides("the leader with the lock");
    a.forgetTold(LeadershipRequest.GiveUp.class);
  }

  /**
   * A killed process that cannot exit neither writes nor replies, so the leader need not wait for
   * it.
   */
  @Tag("timing")
  @Test
  void aHungDiskIsHandedOverAlthoughItsProcessesDoNotGoAway() throws Exception {
    withStandby();
    hostA.execute("CREATE TABLE t (x int)");
    try (var client = hostA.connect();
        var statement = client.createStatement()) {
      disk.freeze();
      var began = System.nanoTime();
      var commit =
          CompletableFuture.supplyAsync(() -> {
            try {
              return statement.executeUpdate("INSERT INTO t VALUES (1)");
            } catch (SQLException e) {
              return -1;
            }
          });
      var gone = givenUp();
      var took = Duration.ofNanos(System.nanoTime() - began);
      System.out.printf("disk hung: given up after %d ms%n", took.toMillis());
      assertThat(gone.successor()).contains(B);
      assertThat(gone.because())
          .contains("no commit has succeeded for 1 s: a commit does not return");
      assertThat(took).isLessThan(Duration.ofSeconds(8));
      assertThat(RunningPostmaster.isStuckInKernel(hostA.dataDir())).isTrue();
      a.hears(new LeaseView.Theirs(B, record));
      a.decides("its processes are stuck in the kernel");
      disk.thaw();
      assertThat(commit.get(30, TimeUnit.SECONDS)).as("an acknowledgement").isEqualTo(-1);
      TestHost.eventually(
          "all has ended", () -> !RunningPostmaster.isStuckInKernel(hostA.dataDir()));
    }
  }

  /** As after logind's {@code RemoveIPC}. Before version 15, a login needs no such segment. */
  @Test
  void aPrimaryWhoseSharedMemoryWasRemovedIsRestarted() throws Exception {
    assumeTrue(Integer.parseInt(hostA.query("SHOW server_version_num")) >= 15_0000);
    var before = hostA.postmaster();
    for (var line : hostA.query("SELECT pg_read_file('/proc/self/maps')").lines().toList()) {
      if (line.contains("/dev/shm/PostgreSQL.")) {
        Files.deleteIfExists(Path.of(line.substring(line.indexOf('/'))));
      }
    }

    TestHost.eventually("a restart", () -> hostA.hasRestartedSince(before));
    TestHost.eventually("a login", () -> hostA.answers("SELECT pg_is_in_recovery()", "f"));
    a.decides("the leader with the lock");
    a.forgetTold(LeadershipRequest.GiveUp.class);
  }

  @Test
  void exhaustedConnectionsCauseNoFailover() throws Exception {
    withStandby();
    var taken = new ArrayList<Connection>();
    try {
      takeAll(taken);
      assertThat(taken).hasSizeGreaterThan(40);
      var until = System.nanoTime() + Duration.ofSeconds(4).toNanos();
      TestHost.eventually(
          "some time has passed",
          () -> {
            assertThat(a.view().decision()).contains("the leader with the lock");
            assertThat(a.view().writePath().trouble()).isEmpty();
            return System.nanoTime() >= until;
          });
    } finally {
      for (var connection : taken) {
        connection.close();
      }
    }
  }

  @Test
  void aServerThatIsShutDownInAPauseIsLeftAlone() throws Exception {
    withStandby();
    configure("pause", true);
    try (var client = hostA.connect()) {
      hostA.signal("TERM");
      a.decides("the cluster is paused, so the agent does not intervene");
      assertThat(client.isValid(1)).isTrue();
    }
  }

  @Test
  void aServerThatWaitsForItsClientsToGoIsHandedOverAndAStandbyStartsAgain() throws Exception {
    var b = withStandby();
    var before = hostB.postmaster();
    try (var client = hostB.connect()) {
      hostB.signal("TERM");
      TestHost.eventually("nobody is let in", () -> !hostB.answers("SELECT 1", "1"));
      TestHost.eventually("somebody is let in", () -> hostB.answers("SELECT 1", "1"));
      assertThat(client.isValid(1)).isFalse();
    }
    assertThat(hostB.postmaster()).isNotEqualTo(before);
    assertThat(hostB.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
    b.streams();
    a.forgetTold();
    try (var client = hostA.connect()) {
      hostA.signal("TERM");
      TestHost.eventually("nobody is let in", () -> !hostA.answers("SELECT 1", "1"));
      assertThat(client.isValid(1)).isTrue();
      var gone = givenUp();
      assertThat(gone.successor()).contains(B);
      assertThat(gone.because())
          .contains(
              "nobody was let in for 1 s: PostgreSQL received a shutdown request from"
                  + " outside the agent");
      assertThat(client.isValid(1)).isFalse();
    }
    assertThat(hostA.control()).isEqualTo("SHUT_DOWN");
  }

  @Test
  void aPrimaryThatHasLostFlushedWalIsNotStartedAgain() throws Exception {
    var segment =
        hostA
            .dataDir()
            .resolve("pg_wal")
            .resolve(
                hostA.query("SELECT pg_walfile_name(pg_logical_emit_message(true, 'test', ''))"));
    var older = Files.readAllBytes(segment);
    var end = Lsn.parse(hostA.query("SELECT pg_logical_emit_message(true, 'test', 'lost')"));
    a.toldLocal(
        "the position", it -> it.position().filter(at -> at.lsn().compareTo(end) >= 0).isPresent());
    hostA.signal("STOP");
    Files.delete(segment);
    PgFixture.own(Files.write(segment, older));
    hostA.kill();

    givenUp();
    assertThat(hostA.postgres.incarnationFile().read().report()).contains(0L);
    assertThat(hostA.answers("SELECT pg_is_in_recovery()", "f")).isFalse();
  }

  @Test
  void aCrashIsHandedOverAtOnceWhereNoTimeIsGivenToStart() throws Exception {
    configure("primary_start_timeout", 0);
    hostA.kill();
    TestHost.eventually("it starts where nobody could lead", () -> hostA.answers("SELECT 1", "1"));
    a.isReady();
    withStandby();
    hostA.kill();
    var gone = givenUp();
    assertThat(gone.successor()).contains(B);
    assertThat(gone.because().orElseThrow()).startsWith("PostgreSQL is down");
    assertThat(hostA.control()).isEqualTo("IN_PRODUCTION");
  }

  @Test
  void aCrashedPrimaryThatDoesNotComeUpAgainInTimeIsLeftToAnother() throws Exception {
    configure("primary_start_timeout", 1);
    withStandby();
    var settings = hostA.dataDir().resolve("postgresql.base.conf");
    Files.writeString(settings, "include_if_exists 'pipe.conf'\n", StandardOpenOption.APPEND);
    // Reading a named pipe blocks until it has a writer.
    var pipe = hostA.dataDir().resolve("pipe.conf").toString();
    assertThat(new ProcessBuilder("mkfifo", "-m", "666", pipe).start().waitFor()).isZero();
    hostA.kill();
    var gone = givenUp();
    assertThat(gone.successor()).contains(B);
    assertThat(gone.because()).contains("PostgreSQL has not come up again within 1 s");
    assertThat(hostA.control()).isEqualTo("IN_PRODUCTION");
  }

  @Test
  void aFullDiskIsStayedOnAndTriedAgainUntilThereIsRoom() throws Exception {
    withStandby();
    hostA.execute("CREATE TABLE kept AS SELECT 1 AS x");
    disk.fill();
    writeUntilItEnds();
    a.decides("the disk of its WAL is full; this member has been the leader for less than 600 s");
    disk.makeRoom();
    TestHost.eventually("primary again", () -> hostA.answers("SELECT count(*) FROM kept", "1"));
    a.decides("the leader with the lock");
    assertThat(hostA.query("SELECT pg_is_in_recovery()")).isEqualTo("f");
  }

  private void writeUntilItEnds() {
    try (var connection = hostA.connect();
        var statement = connection.createStatement()) {
      for (var megabytes = 0; megabytes < 1000; megabytes++) {
        statement.execute("SELECT pg_logical_emit_message(false, 'test', repeat('x', 1000000))");
      }
    } catch (SQLException e) {
      return;
    }
    throw new AssertionError("the disk is not full");
  }

  private void takeAll(List<Connection> taken) {
    try {
      while (true) {
        taken.add(hostA.connect());
      }
    } catch (SQLException e) {
      assertThat(e.getSQLState()).isEqualTo("53300");
    }
  }
}
