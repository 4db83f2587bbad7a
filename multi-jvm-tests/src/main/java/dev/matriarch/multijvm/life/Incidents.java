package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SlowFsync;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.function.Consumer;

/** Faults from which the cluster must recover without an operator. */
record Incidents(Life life) {
  private static final long SEGMENT_BYTES = 16 << 20;
  private static final int FREE_SEGMENTS = 24;

  /** More than a server keeps for reuse. */
  private static final int RECYCLED_SEGMENTS = 14;

  /** Reads {@code doctor} and the forecast, and tests them. */
  void powerCut() {
    life.inspection().awaitArchived(life.leader());
    life.inspection().awaitDoctorGreen(life.anyMember());
    life.hosts().powerOn(failOver());
  }

  /** A failover that all agents survive. The old leader returns before its lease has ended. */
  void partition() {
    var cluster = life.cluster();
    var former = failOver(it -> cluster.network().unplug(cluster.number(it)));
    var successor = cluster.primary(cluster.others(former)).orElseThrow();
    var started = "SELECT pg_postmaster_start_time() WHERE NOT pg_is_in_recovery()";
    var before = successor.query(started);
    cluster.network().plug(cluster.number(former));
    life.inspection().awaitWhole();
    life.require("the new primary to keep running", successor.query(started).equals(before));
  }

  /** Returns the former leader, whose host is off. */
  private JvmNode failOver() {
    return failOver(life.hosts()::powerOff);
  }

  private JvmNode failOver(Consumer<JvmNode> fault) {
    var leader = life.leader();
    life.inspection().awaitForecast(life.anyMember(), true);
    fault.accept(leader);
    Await.until(
        "the failover that was forecast",
        TestCluster.TIMEOUT,
        () -> life.cluster().primary(life.cluster().others(leader)).isPresent());
    life.applications().awaitCommit();
    return leader;
  }

  void slowDisks() {
    try (var _ = new SlowFsync(life.cluster(), Duration.ofMillis(300))) {
      life.hosts().powerOn(failOver());
      life.inspection().awaitWhole();
      new Routine(life).changeLeader("switchover");
      life.applications().awaitCommit();
    }
  }

  /** Fills the disks of these members until each has stopped working. */
  void fullDisks(List<JvmNode> members) {
    var leader = life.leader();
    var running = new HashSet<>(members);
    members.forEach(it -> life.hosts().disk(it).fill());
    life.await(
        "the servers to run out of space",
        () -> {
          running.removeIf(it ->
              it.equals(leader)
                  ? it.tryQuery("SELECT 1").isEmpty()
                  : !life.cluster().withRole(leader, "quorum_standby").contains(it));
          members.forEach(it -> life.hosts().disk(it).fill());
          leader.tryQuery("SELECT pg_logical_emit_message(false, 'life', ''), pg_switch_wal()");
          return running.isEmpty();
        });
    life.inspection().awaitDoctorRed(life.anyMember(), "space|full");
    members.forEach(it -> life.hosts().disk(it).makeRoom());
  }

  /** A standby is off while the primary writes more WAL than fits on the other volumes. */
  void longAbsence() {
    var leader = life.leader();
    var absent = life.anyStandby();
    var others = life.cluster().others(absent);
    life.hosts().powerOff(absent);
    life.inspection().awaitForecast(leader, false);
    if (!life.cluster().usesEtcd()) { // etcd does not list a member that is down
      life.inspection().awaitDoctorRed(leader, absent + " is unreachable");
    }
    others.forEach(it -> life.hosts().disk(it).leaveFree(FREE_SEGMENTS * SEGMENT_BYTES));
    for (var count = 0; count < FREE_SEGMENTS + RECYCLED_SEGMENTS; count++) {
      life.inspection().awaitArchived(leader);
      life.applications().awaitCommit();
      awaitSubscriber(leader, others);
    }
    others.forEach(it -> life.hosts().disk(it).makeRoom());
    life.hosts().powerOn(absent);
  }

  /** Paces the WAL, so that only the absent member's slot can fill a disk. */
  private void awaitSubscriber(JvmNode leader, List<JvmNode> members) {
    var end = leader.query("SELECT pg_current_wal_lsn()").getFirst();
    var behind =
        "SELECT 1 FROM pg_replication_slots WHERE slot_type = 'logical' AND '%s' - restart_lsn > %d"
            .formatted(end, 4 * SEGMENT_BYTES);
    life.await(
        "the subscriber's slot to advance",
        () -> {
          leader.execute("SELECT pg_log_standby_snapshot()");
          return members.stream().allMatch(it -> it.query(behind).isEmpty());
        });
  }

  /** Readers block the replay on both standbys during a switchover or a failover. */
  void longQueries() {
    life.sql(life.leader(), "CREATE TABLE sales AS SELECT 1");
    life.applications().checkRows();
    var readers = life.standbys().stream().map(this::startReader).toList();
    life.sql(life.leader(), "DROP TABLE sales");
    if (life.random().nextBoolean()) {
      new Routine(life).changeLeader("switchover");
    } else {
      life.hosts().powerOn(failOver());
    }
    life.inspection().awaitWhole();
    life.applications().checkRows();
    readers.forEach(ChildProcess::close);
  }

  private ChildProcess startReader(JvmNode node) {
    var reader =
        life.cluster()
            .asPostgres(
                life.hosts().programs(node).path("psql"),
                "-h",
                node.folder().toString(),
                "-Xc",
                "SELECT pg_sleep(600) FROM sales")
            .start(life.cluster().logs().resolve("readers.log"));
    life.await(
        "the query on " + node,
        () ->
            node.tryQuery("SELECT 1 FROM pg_locks WHERE relation = 'sales'::regclass").isPresent());
    return reader;
  }

  /** After an orderly shutdown, or after a power failure. */
  void rebootAll() {
    var nodes = life.cluster().nodes();
    if (life.random().nextBoolean()) {
      nodes.parallelStream().forEach(life.hosts()::stopAgent);
    }
    nodes.forEach(life.hosts()::powerOff);
    nodes.forEach(life.hosts()::powerOn);
  }
}
