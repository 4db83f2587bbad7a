package dev.matriarch.multijvm.slot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.Subscriber;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A real subscriber reads numbered rows while the leader changes. */
@Tag("slots")
class LogicalSlotsTest {
  private static final String SLOT = Subscriber.SLOT;
  private static final String EXISTS = "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'cdc'";
  private static final String INSERTS =
      "SELECT count(*) FROM pg_logical_slot_get_changes('cdc', NULL, NULL)"
          + " WHERE data LIKE 'table public.t: INSERT%'";
  private static final String DEFINITION =
      """
      {"slots": {"cdc": {"type": "logical", "database": "postgres", "plugin": "pgoutput"}}}\
      """;

  @ParameterizedTest(name = "PostgreSQL {0}")
  @ValueSource(ints = {17, 18})
  void aSubscriberGetsExactlyTheRowsThatSurviveTenChangesOfTheLeader(int version) {
    var programs = PostgresPrograms.of(version);
    try (var cluster = SlotCluster.of("failover-slot-" + version, programs)) {
      SlotCluster.start(cluster);
      try (var trial = Trial.on(cluster)) {
        var subscriber = SlotCluster.subscriber(cluster, programs, "failover = true");
        for (var round = 1; round <= 5; round++) {
          var leader = SlotCluster.awaitReady(cluster, SLOT);
          subscriber.awaitRowsOf(leader);
          writeWithoutStandbys(leader, subscriber, -round);
          subscriber.awaitRowsOf(SlotCluster.failOver(cluster, leader));
          leader.start();
          SlotCluster.switchOver(SlotCluster.awaitReady(cluster, SLOT), leader);
        }
        trial.verify();
        subscriber.assertEquals(cluster.leader());
      }
    }
  }

  @Test
  void fromPostgres19OnAPermanentSlotNeedsOnlyWalLevelReplica() {
    var programs = PostgresPrograms.of(19);
    try (var cluster = SlotCluster.of("slot-on-demand", programs)) {
      SlotCluster.start(cluster);
      cluster.leader().operate("edit-config", "--force", "-p", "wal_level=replica");
      cluster.leader().operate("restart", "--rolling", "--force");
      SlotCluster.whole(cluster);
      SlotCluster.configure(cluster, DEFINITION);
      try (var trial = Trial.on(cluster)) {
        cluster.await(
            "the mark",
            TestCluster.TIMEOUT,
            () -> cluster.leader().rest().get("/config").body().contains("\"created\": true"));
        var subscriber =
            SlotCluster.subscriber(cluster, programs, "create_slot = false, failover = true");
        var leader = SlotCluster.awaitReady(cluster, SLOT);
        subscriber.awaitRowsOf(SlotCluster.failOver(cluster, leader));
        leader.start();
        assertThat(SlotCluster.awaitReady(cluster, SLOT).query("SHOW wal_level"))
            .containsExactly("replica");
        trial.verify();
        subscriber.assertEquals(cluster.leader());
      }
    }
  }

  @Test
  void beforePostgres19APermanentSlotRequiresWalLevelLogical() {
    try (var cluster = TestCluster.inQuorumMode("slot-without-level", 1)) {
      cluster.node(1).setPrograms(PostgresPrograms.of(15));
      cluster.startAll();
      var rest = cluster.awaitHealthy().rest();
      var refusal = "slots.cdc is not accepted: a logical slot requires";
      var level = "{\"postgresql\": {\"parameters\": {\"wal_level\": \"%s\"}}}";

      assertThat(rest.patch("/config", DEFINITION, TestCluster.TIMEOUT).body()).contains(refusal);
      SlotCluster.configure(cluster, level.formatted("logical"));
      SlotCluster.configure(cluster, DEFINITION);
      assertThat(rest.patch("/config", level.formatted("replica"), TestCluster.TIMEOUT).body())
          .contains(refusal);
    }
  }

  @Test
  void aFrozenPrimaryDoesNotKeepASynchronizingStandbyFromBeingPromoted() {
    var programs = PostgresPrograms.of(18);
    try (var cluster = SlotCluster.of("slot-of-frozen-primary", programs)) {
      SlotCluster.start(cluster);
      try (var trial = Trial.on(cluster)) {
        var subscriber = SlotCluster.subscriber(cluster, programs, "failover = true");
        var leader = SlotCluster.awaitReady(cluster, SLOT);
        var others = cluster.others(leader);
        for (var standby : others) {
          var worker =
              standby.query(
                  "SELECT pid FROM pg_stat_activity WHERE backend_type = 'slotsync worker'");
          assertThat(OsProcess.title(Long.parseLong(worker.getFirst())))
              .as("the title by which the agent finds it")
              .matches("postgres: trial: slotsync worker *");
        }
        leader.freezeAgent();
        OsProcess.signal("STOP", OsProcess.of(leader.folder()));
        var frozen = System.nanoTime();
        cluster.await(
            "a row",
            Duration.ofSeconds(20),
            () -> trial.writes().firstSince(others, frozen).isPresent());
        leader.crash();
        leader.start();
        trial.verify();
        subscriber.assertEquals(cluster.leader());
      }
    }
  }

  /** A row that the failover will lose, and that the subscriber therefore must not get. */
  private static void writeWithoutStandbys(JvmNode leader, Subscriber subscriber, int id) {
    var senders =
        "SELECT active_pid FROM pg_replication_slots WHERE slot_type = 'physical' AND active";
    OsProcess.signal("STOP", leader.query(senders).stream().mapToLong(Long::parseLong).toArray());
    leader.execute(
        "SET synchronous_commit = local; INSERT INTO %s VALUES (%d)"
            .formatted(subscriber.table(), id));
    Await.holdsFor(
        Duration.ofMillis(200),
        () ->
            subscriber
                .value("SELECT count(*) FROM %s WHERE id < 0".formatted(subscriber.table()))
                .equals("0"),
        () -> "the subscriber has a row that no standby has");
  }

  @ParameterizedTest(name = "PostgreSQL {0}, listed: {1}")
  @CsvSource({"13, false", "16, true", "18, false"})
  void aSlotWithoutTheFailoverOptionIsCopiedAndSurvivesDdlAndVacuum(int version, boolean listed) {
    var programs = PostgresPrograms.of(version);
    try (var cluster = SlotCluster.of("copied-slot-" + version, programs)) {
      SlotCluster.start(cluster);
      try (var trial = Trial.on(cluster)) {
        var subscriber = SlotCluster.subscriber(cluster, programs, "create_slot = true");
        if (listed) {
          SlotCluster.configure(cluster, DEFINITION);
        }
        var first = SlotCluster.awaitReady(cluster, SLOT);
        changeCatalog(first, subscriber);
        SlotCluster.switchOver(first, cluster.others(first).getFirst());
        var second = SlotCluster.awaitReady(cluster, SLOT);
        changeCatalog(second, subscriber);
        trial.verify();
        subscriber.assertEquals(second);

        writeWithoutStandbys(second, subscriber, -1);
        var third = SlotCluster.failOver(cluster, second);
        subscriber.assertEquals(third);

        subscriber.unsubscribe();
        cluster.await(
            "the removal of the copy",
            TestCluster.TIMEOUT,
            () -> cluster.others(second).stream().allMatch(it -> it.query(EXISTS).isEmpty()));
      }
    }
  }

  @Test
  void aSwitchoverIsRefusedUntilTheOnlyStandbyIsRestartedForAnUnlistedSlot() {
    try (var cluster =
        TestCluster.inQuorumMode(
            "unlisted-slot", 2, "postgresql.parameters.wal_level", "logical")) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 1);
      var standby = cluster.others(leader).getFirst();
      var started = standby.query("SELECT pg_postmaster_start_time()");
      leader.execute("CREATE TABLE t (id int)");
      leader.execute("SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')");
      leader.execute("INSERT INTO t VALUES (0)");
      assertThat(leader.query(INSERTS)).containsExactly("1");
      leader.execute("INSERT INTO t SELECT generate_series(1, 100)");

      assertThat(SlotCluster.ask("/switchover", leader, standby).body())
          .contains("has no usable copy of the logical slot cdc");
      cluster.await(
          "the way out",
          TestCluster.TIMEOUT,
          () -> leader.rest().get("/cluster").body().contains("matriarch restart " + standby));
      assertThat(standby.query("SELECT pg_postmaster_start_time()")).isEqualTo(started);

      leader.operate("restart", "--force", standby.name());
      cluster.await(
          "the copy",
          TestCluster.TIMEOUT,
          () -> SlotCluster.slot(leader, SLOT).path("state").asText().equals("ready"));
      cluster.awaitQuorum(leader, 1);
      SlotCluster.switchOver(leader, standby);
      assertThat(standby.query(INSERTS)).containsExactly("100");
    }
  }

  @Test
  void oneRestartLoadsAllSlotsOfOneChange() {
    var settings =
        TestCluster.quorumMode()
            .with("postgresql.parameters.wal_level", "logical")
            .with("postgresql.parameters.max_replication_slots", "50");
    try (var cluster = TestCluster.onLoopback("many-slots", 2, settings)) {
      cluster.nodes().forEach(it -> it.setPrograms(PostgresPrograms.of(16)));
      cluster.startAll();
      var standby = cluster.others(cluster.awaitHealthy()).getFirst();
      var slot =
          "\"s%d\": {\"type\": \"logical\", \"database\": \"postgres\", \"plugin\": \"pgoutput\"}";
      SlotCluster.configure(
          cluster,
          IntStream.range(0, 40)
              .mapToObj(slot::formatted)
              .collect(Collectors.joining(", ", "{\"slots\": {", "}}")));

      var copies = "SELECT 1 FROM pg_replication_slots WHERE slot_type = 'logical'";
      cluster.await("the restart", TestCluster.TIMEOUT, () -> standby.tryQuery(copies).isPresent());
      cluster.awaitHealthy();
      assertThat(standby.query(copies)).hasSize(40);
    }
  }

  private static void changeCatalog(JvmNode leader, Subscriber subscriber) {
    leader.execute(
        "ALTER TABLE %1$s ADD extra int; ALTER TABLE %1$s DROP extra"
            .formatted(subscriber.table()));
    leader.execute("VACUUM pg_attribute, pg_class");
  }

  @Test
  void aPermanentSlotSurvivesWithEtcdAndASilentSubscriberDoesNotDelayASwitchover() {
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    var programs = PostgresPrograms.of(17);
    try (var cluster = SlotCluster.of("slot-with-etcd", programs)) {
      cluster.useOwnEtcd();
      SlotCluster.start(cluster);
      // The former primary's own slot has to make way for a synchronized copy nevertheless.
      SlotCluster.configure(cluster, "{\"ignore_slots\": [{\"type\": \"logical\"}]}");
      SlotCluster.configure(cluster, DEFINITION);
      try (var trial = Trial.on(cluster)) {
        cluster.await(
            "the mark",
            TestCluster.TIMEOUT,
            () -> cluster.leader().rest().get("/config").body().contains("\"created\": true"));
        var subscriber =
            SlotCluster.subscriber(cluster, programs, "create_slot = false, failover = true");
        var first = SlotCluster.awaitReady(cluster, SLOT);
        var worker = subscriber.worker();
        var mark = first.logMark();
        OsProcess.signal("STOP", worker);
        SlotCluster.switchOver(first, cluster.others(first).getFirst());
        OsProcess.signal("CONT", worker);
        assertThat(first.logSince(mark))
            .anyMatch(it -> it.contains("stopped (fast)"))
            .noneMatch(it -> it.contains("had received all WAL"));

        var second = SlotCluster.awaitReady(cluster, SLOT);
        subscriber.awaitRowsOf(SlotCluster.failOver(cluster, second));
        second.start();
        trial.verify();
        subscriber.assertEquals(cluster.leader());
      }
    }
  }

  @Test
  void theStandbyWithTheSlotIsPromotedAndALostSlotIsNotRecreated() {
    var programs = PostgresPrograms.of(18);
    try (var cluster = SlotCluster.of("slot-on-one-standby", programs)) {
      SlotCluster.start(cluster);
      var first = cluster.leader();
      // In a tie, the first by name would be promoted.
      var without = cluster.others(first).getFirst();
      var holder = cluster.others(first).getLast();
      neverSynchronize(without);
      neverSynchronize(first);
      SlotCluster.configure(cluster, DEFINITION);
      try (var trial = Trial.on(cluster)) {
        cluster.await(
            "the slot",
            TestCluster.TIMEOUT,
            () ->
                SlotCluster.slot(first, SLOT).path("reason").asText().startsWith("no usable copy"));
        var subscriber =
            SlotCluster.subscriber(cluster, programs, "create_slot = false, failover = true");
        cluster.await(
            "a copy on " + holder,
            TestCluster.TIMEOUT,
            () -> {
              first.execute("CHECKPOINT");
              return SlotCluster.slot(without, SLOT).path("ready_on").size() == 1
                  && SlotCluster.slot(first, SLOT).path("ready_on").size() == 1;
            });
        assertThat(first.operate("slots")).contains("waiting", "no usable copy on " + without);
        assertThat(SlotCluster.ask("/switchover", first, without).body())
            .contains("has no usable copy of the logical slot cdc");

        assertThat(SlotCluster.failOver(cluster, first)).isEqualTo(holder);
        subscriber.awaitRowsOf(holder);
        first.start();
        trial.verify();
        subscriber.assertEquals(holder);
      }
      SlotCluster.whole(cluster);
      assertThat(SlotCluster.ask("/switchover", holder, without).body())
          .contains("give up the slot with `matriarch failover --candidate " + without);
      assertThat(holder.operate("failover", "--candidate", without.name(), "--force"))
          .contains("Successfully");
      SlotCluster.whole(cluster);
      assertThat(SlotCluster.slot(without, SLOT).path("state").asText()).isEqualTo("lost");
      assertThat(without.rest().get("/metrics").body()).contains("slot=\"cdc\",state=\"lost\"");
      cluster.await(
          "the former primary to drop its copy",
          TestCluster.TIMEOUT,
          () -> holder.query(EXISTS).isEmpty());
    }
  }

  private static void neverSynchronize(JvmNode node) {
    node.execute("ALTER SYSTEM SET sync_replication_slots = off");
    node.execute("SELECT pg_reload_conf()");
  }
}
