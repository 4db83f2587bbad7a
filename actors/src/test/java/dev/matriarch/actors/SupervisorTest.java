package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lifecycle of members on real PostgreSQL, with leases granted by the test. */
@Tag("postgres")
class SupervisorTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final LeaseView NOBODY = new LeaseView.Vacant(Optional.empty());

  private ActorTestKit kit;
  private TestAgent.Hub hub;
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent a;

  @BeforeEach
  void start() throws Exception {
    kit = TestSystem.create();
    hub = new TestAgent.Hub(kit);
    hostA = new TestHost("a");
    hostB = new TestHost("b");
    a = new TestAgent(kit, hostA, hub);
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  @Tag("timing")
  @Test
  void aClusterIsMadeCrashesFailsOverAndTheOldPrimaryFollows() throws Exception {
    var identifier = bootstrap();
    var first = a.record(1, A, 1, Optional.of(identifier));

    // b clones a, and streams from it.
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.streams();
    assertThat(hostB.query("SHOW max_connections")).isEqualTo("50");

    // a crashes and comes back in place, on its timeline.
    hostA.execute("CREATE TABLE t AS SELECT 1 AS x");
    var crashed = hostA.postmaster();
    var checkpoints = checkpointsAskedFor(hostA);
    hostA.kill();
    TestHost.eventually(
        "restarted in place",
        () ->
            hostA.hasRestartedSince(crashed)
                && hostA.answers("SELECT NOT pg_is_in_recovery()", "t"));
    assertThat(hostA.query("SELECT timeline_id FROM pg_control_checkpoint()")).isEqualTo("1");
    b.streams();
    assertThat(checkpointsAskedFor(hostA)).as("it has made its own").isEqualTo(checkpoints);

    // a loses its lease; the guardian stops PostgreSQL in time, and a restarts it as a standby
    // without an upstream.
    a.forgetTold();
    var lease = Duration.ofSeconds(3);
    a.leads(a.record(1, A, 1, Optional.of(identifier)), lease);
    var began = System.nanoTime();
    a.hears(new LeaseView.Vacant(Optional.of(first)));
    a.decides("until the current lease expires");
    a.toldLocal("no primary any more", it -> it.primaryOn().isEmpty());
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(lease);
    a.toldLocal("position learnt", it -> it.position().isPresent());
    assertThat(hostA.query("SELECT pg_is_in_recovery()")).isEqualTo("t");

    // b is elected, and reports itself as primary to the election before the promotion.
    var second = b.record(2, B, 2, Optional.of(identifier));
    b.forgetTold();
    b.wins(second, A);
    b.leads(second);
    assertThat(b.toldLocal("becoming", it -> it.primaryOn().isPresent()).primaryOn()).contains(2);
    TestHost.eventually("b is primary", () -> hostB.answers("SELECT pg_is_in_recovery()", "f"));
    b.isReady();
    assertThat(hostB.query("SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'a'"))
        .isEqualTo("1");

    // a follows it.
    a.hears(new LeaseView.Theirs(B, second));
    a.streams();
    hostB.execute("INSERT INTO t VALUES (2)");
    TestHost.eventually("a has it", () -> hostA.answers("SELECT count(*) FROM t", "2"));
    assertThat(asides()).as("nothing was copied anew").isZero();

    // b has recorded the duration of the failover.
    TestHost.eventually(
        "the fail-over is complete",
        () -> b.view().failovers().last().getLast().state() == Failover.State.COMPLETE);
    var failover = b.view().failovers().last().getLast();
    assertThat(failover.phases()).containsKeys(FailoverPhase.PROMOTED, FailoverPhase.ATTACHED);
    assertThat(failover.phases().values()).allMatch(Duration::isPositive);
  }

  @Test
  void aStandbyThatIsThereForItIsCopiedAndTheCopyFollowsTheLeader() throws Exception {
    var first = a.record(1, A, 1, Optional.of(bootstrap()));
    hostB.close();
    hostB =
        new TestHost(
            "b", TestPlace.directory("matriarch-actors"), "", "", "tags: {clonefrom: true}\n");
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.streams();
    // It reports no timeline for a moment after the reload that follows a clone.
    b.decides("a secondary, and following");
    hostA.execute("CREATE TABLE t AS SELECT 1 AS x");
    try (var hostC = new TestHost("c")) {
      var c = new TestAgent(kit, hostC, hub);
      c.hears(new LeaseView.Theirs(A, first));
      TestHost.eventually(
          "c copies b",
          () ->
              c.view
                  .get()
                  .flatMap(it -> it.self().rebuilding())
                  .filter(it -> it.source().equals(B))
                  .isPresent());
      c.streams();
      TestHost.eventually("c has it", () -> hostC.answers("SELECT count(*) FROM t", "1"));
      // The upstream is not reported while an operation is running.
      TestHost.eventually(
          "c streams from a", () -> c.view().self().upstream().equals(Optional.of(A)));
      kit.stop(c.supervisor);
    }
  }

  @Test
  void anOldPrimaryWithMoreLogThanTheNewOneIsRewound() throws Exception {
    var identifier = bootstrap();
    var first = a.record(1, A, 1, Optional.of(identifier));
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.streams();
    hostA.execute("CREATE TABLE t AS SELECT 1 AS x");
    TestHost.eventually("b has it", () -> hostB.answers("SELECT count(*) FROM t", "1"));

    // b is elected while a still accepts writes, so their timelines diverge.
    var second = b.record(2, B, 2, Optional.of(identifier));
    b.leads(second);
    TestHost.eventually("b is primary", () -> hostB.answers("SELECT pg_is_in_recovery()", "f"));
    hostA.execute("INSERT INTO t SELECT generate_series(10, 20)");
    hostB.execute("INSERT INTO t VALUES (2)");

    a.forgetTold();
    hub.states.clear();
    a.hears(new LeaseView.Theirs(B, second));
    a.toldLocal("stopped", it -> it.primaryOn().isEmpty());
    a.streams();
    assertThat(hub.states).contains(PgState.CREATING_REPLICA);
    TestHost.eventually("a has b's", () -> hostA.answers("SELECT sum(x) FROM t", "3"));
    assertThat(asides()).as("it was rewound, not copied").isZero();
    assertThat(hostA.postgres.resources().mark().isSet()).isFalse();
  }

  @Test
  void aRestartedAgentTakesOverWithoutRestartingPostgres() throws Exception {
    var identifier = bootstrap();
    var record = a.record(1, A, 1, Optional.of(identifier));
    var postmaster = hostA.postmaster();
    kit.stop(a.supervisor);

    var next = new TestAgent(kit, hostA, hub);
    next.decides("loading the voter state file");
    var local = next.toldLocal("the primary", it -> it.primaryOn().isPresent());
    assertThat(local.primaryOn()).contains(1);
    next.hears(new LeaseView.Vacant(Optional.of(record)));
    next.decides("until the current lease expires");
    next.leads(next.record(3, A, 1, Optional.of(identifier)));
    next.decides("I am (a), the leader with the lock");
    assertThat(hostA.postmaster()).isEqualTo(postmaster);
  }

  @Test
  void aRestartedAgentDropsOnlyTheSlotOfAFormerMember() throws Exception {
    var identifier = bootstrap();
    var record = a.record(1, A, 1, Optional.of(identifier));
    kit.stop(a.supervisor);
    var noted = new MemberSlotsFile(hostA.postgres.resources().guardian().controlDir());
    var members = new MemberSlotsFile.Reading.Noted(Set.of("b", "c"));
    assertThat(noted.read()).isEqualTo(members);
    noted.note(Set.of("b", "c", "former"));
    for (var name : List.of("former", "backup")) {
      hostA.execute("SELECT pg_create_physical_replication_slot('%s', true)".formatted(name));
    }

    var next = new TestAgent(kit, hostA, hub);
    next.leads(record.withConfig(Map.of("member_slots_ttl", 0), 5_000));
    TestHost.eventually(
        "the slot is dropped",
        () ->
            hostA.answers(
                "SELECT string_agg(slot_name, ' ') FROM pg_replication_slots WHERE slot_name NOT IN"
                    + " ('b', 'c')",
                "backup"));
    TestHost.eventually("its name is forgotten", () -> noted.read().equals(members));
  }

  @Test
  void aStandbyStartsWithNoLessThanItsControlFileSaysAndByTheRecordsParameters() throws Exception {
    var identifier = bootstrap();
    a.supervisor.tell(new Supervisor.Stop(kit.<Supervisor.Stopped>createTestProbe().ref()));
    a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp ? Optional.of(it) : Optional.empty());
    a.hears(NOBODY);
    TestHost.eventually(
        "a is down", () -> Files.notExists(hostA.dataDir().resolve("postmaster.pid")));

    var again = new TestAgent(kit, hostA, hub);
    again.decides("loading the voter state file");
    assertThat(Files.exists(hostA.dataDir().resolve("postmaster.pid"))).isFalse();
    var record =
        again
            .record(2, B, 2, Optional.of(identifier))
            .withConfig(
                parameters(
                    Map.ofEntries(
                        Map.entry("max_connections", 30),
                        Map.entry("max_worker_processes", 12),
                        Map.entry("wal_max_senders", 10),
                        Map.entry("work_mem", "8M"))),
                5_000);
    again.hears(new LeaseView.Vacant(Optional.of(record)));
    TestHost.eventually("a runs", () -> hostA.answers("SELECT pg_is_in_recovery()", "t"));
    assertThat(hostA.query("SHOW max_connections")).as("the control file's").isEqualTo("50");
    assertThat(hostA.query("SHOW max_worker_processes")).as("the record's").isEqualTo("12");
    assertThat(hostA.query("SHOW work_mem")).as("PostgreSQL cannot read it").isEqualTo("4MB");
  }

  @Test
  void aRaisedLimitReachesThePrimaryAtItsNextStartAndTheStandbyByItsLog() throws Exception {
    var identifier = bootstrap();
    var before = a.record(1, A, 1, Optional.of(identifier));
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, before));
    b.streams();
    a.leads(before.withConfig(parameters(Map.of("max_connections", 60)), 5_000));
    hostA.kill();
    TestHost.eventually("a has 60", () -> hostA.answers("SHOW max_connections", "60"));
    // b still knows the old record only.
    TestHost.eventually("b has 60", () -> hostB.answers("SHOW max_connections", "60"));
    b.streams();
    hostA.execute("CREATE TABLE t AS SELECT 1 AS x");
    TestHost.eventually("b replays", () -> hostB.answers("SELECT count(*) FROM t", "1"));
  }

  private static Map<String, Object> parameters(Map<String, Object> parameters) {
    return Map.of("postgresql", Map.of("parameters", parameters));
  }

  @Test
  void anAgentThatStopsStopsPostgresGivesUpAndAnswers() throws Exception {
    bootstrap();
    var stopped = kit.<Supervisor.Stopped>createTestProbe();
    a.forgetTold();
    a.supervisor.tell(new Supervisor.Stop(stopped.ref()));
    a.toldLocal("PostgreSQL is down", it -> it.primaryOn().isEmpty() && !it.promotable());
    a.told(
        "giving up",
        it -> it instanceof LeadershipRequest.GiveUp ? Optional.of(it) : Optional.empty());
    stopped.expectNoMessage(Duration.ZERO);
    a.hears(NOBODY);
    stopped.expectMessage(TestHost.PATIENCE, new Supervisor.Stopped(false));
    stopped.expectTerminated(a.supervisor, TestHost.PATIENCE);
    assertThat(Files.exists(hostA.dataDir().resolve("postmaster.pid"))).isFalse();
  }

  /** Bootstraps the cluster with a as its leader, and returns the system identifier. */
  private String bootstrap() throws Exception {
    a.decides("loading the voter state file");
    a.hears(NOBODY);
    a.decides("the data directory is empty; unless a member has data");
    a.leads(a.record(1, A, 1, Optional.empty()));
    assertThat(a.toldLocal("becoming", it -> it.primaryOn().isPresent()).position()).isEmpty();
    var identifier = a.systemIdentifier();
    assertThat(hostA.query("SHOW max_connections"))
        .as("bootstrap.dcs reaches the first primary")
        .isEqualTo("50");
    a.leads(a.record(1, A, 1, Optional.of(identifier)));
    a.decides("I am (a), the leader with the lock");
    a.isReady();
    assertThat(a.view().self().role()).isEqualTo(PgRole.PRIMARY);
    assertThat(hostA.query("SELECT count(*) FROM pg_replication_slots")).isEqualTo("2");
    return identifier;
  }

  /** How many data directories were moved aside. */
  private long asides() throws Exception {
    var count = 0L;
    for (var host : new TestHost[] {hostA, hostB}) {
      try (var names = Files.list(host.root())) {
        count += names.filter(it -> it.getFileName().toString().startsWith("data.")).count();
      }
    }
    return count;
  }

  private static long checkpointsAskedFor(TestHost host) throws IOException {
    try (var lines = Files.lines(host.postgres.resources().guardian().serverLog())) {
      return lines.filter(it -> it.contains("checkpoint starting: immediate force wait")).count();
    }
  }
}
