package dev.matriarch.multijvm.health;

import static dev.matriarch.multijvm.health.Breakage.Effect.COMMITS_WAIT;
import static dev.matriarch.multijvm.health.Breakage.Effect.CONGESTION;
import static dev.matriarch.multijvm.health.Breakage.Effect.OUTAGE;
import static dev.matriarch.multijvm.health.Breakage.Effect.PRIMARY_STAYS;
import static dev.matriarch.multijvm.health.Breakage.Effect.WRITES_RESUME;
import static dev.matriarch.multijvm.health.Breakage.cured;
import static dev.matriarch.multijvm.health.Breakage.reported;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.ResourceLimit;
import dev.matriarch.multijvm.health.Client.Service;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** The cases of {@link HealthTest}, in the order in which they run. */
final class Breakages {
  /** Longer than the lease. */
  private static final Duration THREAD_SHORTAGE = Duration.ofSeconds(18);

  private static final String NEXT_SEGMENT =
      "SELECT pg_logical_emit_message(false, 'health', ''), pg_switch_wal()";

  static final List<Breakage> ALL =
      List.of(
          reported(
              "agent-database-dropped",
              "login_refused",
              PRIMARY_STAYS,
              Breakages::dropAgentDatabase),
          cured(
              "all-shared-memory-removed",
              WRITES_RESUME,
              it -> {
                it.watched.cluster().nodes().forEach(it::removeSharedMemory);
                it.awaitClient(it.watched.direct(it.primary), Service.NOTHING);
              }),
          cured("leader-without-threads", PRIMARY_STAYS, Breakages::denyThreads),
          reported(
              "connections-exhausted", "overloaded", CONGESTION, Breakages::exhaustConnections),
          reported(
              "primary-port-closed",
              "(primary|standby)_unreachable",
              WRITES_RESUME,
              Breakages::closePrimaryPort),
          reported(
              "replay-paused",
              "not_replicating",
              PRIMARY_STAYS,
              it -> {
                it.execute(it.standby, "SELECT pg_wal_replay_pause()");
                it.repairBy(() -> it.execute(it.standby, "SELECT pg_wal_replay_resume()"));
              }),
          reported(
              "standby-library-missing",
              "logins_failing",
              PRIMARY_STAYS,
              it -> it.alterSystem(it.standby, "session_preload_libraries", "missing")),
          reported(
              "standby-cut-from-primary",
              "not_replicating",
              PRIMARY_STAYS,
              it ->
                  it.drop(
                      it.primary,
                      "ip saddr %s tcp dport 5432".formatted(it.standby.place().host()))),
          reported(
              "all-agents-killed",
              "MatriarchClusterDown|list failed|not responding",
              OUTAGE,
              it -> it.watched.cluster().nodes().forEach(JvmNode::killAgent)),
          cured(
              "synchronous-standby-unknown",
              PRIMARY_STAYS,
              it -> it.alterSystem(it.primary, "synchronous_standby_names", "ghost")),
          cured("lookup-role-locked", PRIMARY_STAYS, it -> lockRole(it, "pgbouncer_lookup")),
          reported(
              "pgbouncer-suspended",
              "pgbouncer_failing",
              PRIMARY_STAYS,
              it -> it.suspend(it.standby, "pgbouncer .*")),
          reported(
              "pgbouncer-without-descriptors",
              "pgbouncer_failing",
              PRIMARY_STAYS,
              Breakages::denyDescriptors),
          reported(
              "repository-unwritable",
              "archive_failing",
              PRIMARY_STAYS,
              Breakages::protectRepository),
          reported(
              "archiver-suspended",
              "archive_failing",
              PRIMARY_STAYS,
              it -> {
                it.suspend(it.primary, "postgres: .*archiver.*");
                it.execute(it.primary, NEXT_SEGMENT);
              }),
          reported(
              "standby-port-closed",
              "standby_unreachable",
              PRIMARY_STAYS,
              it -> it.drop(it.standby, "tcp dport 5432")),
          reported(
              "disk-nearly-full",
              "disk_low",
              PRIMARY_STAYS,
              it -> {
                it.watched.disk(it.primary).leaveFree(200L << 20);
                it.repairBy(it.watched.disk(it.primary)::makeRoom);
              }),
          cured(
              "standby-postmaster-suspended",
              PRIMARY_STAYS,
              it -> {
                it.suspend(it.standby, "\\S*/postgres .*");
                it.awaitClient(it.watched.direct(it.standby), Service.NOTHING);
              }),
          reported(
              "pgbouncer-left-paused",
              "pgbouncer_",
              CONGESTION,
              it -> it.console(it.standby, "PAUSE", "RESUME")),
          reported(
              "replication-role-locked",
              "commits_blocked",
              COMMITS_WAIT,
              it -> lockRole(it, "replicator")),
          reported(
              "standby-hba-edited",
              "members_differ|configuration_problem",
              PRIMARY_STAYS,
              it -> {
                var line = "host all reports all reject\n";
                it.edit(it.standby, "pg_hba.conf", line::concat);
                it.repairBy(
                    () -> it.edit(it.standby, "pg_hba.conf", text -> text.replace(line, "")));
              }),
          cured(
              "wal-receiver-suspended",
              PRIMARY_STAYS,
              it -> {
                it.suspend(it.standby, "postgres: .*walreceiver.*");
                it.awaitClient(it.watched.direct(it.standby), Service.STALE_READS);
              }),
          reported(
              "primary-disk-hung",
              "not_replicating|voter_disk_slow",
              WRITES_RESUME,
              it -> {
                it.watched.disk(it.primary).freeze();
                it.repairBy(it.watched.disk(it.primary)::thaw);
              }),
          reported(
              "primary-cut-from-members",
              "member_unreachable",
              WRITES_RESUME,
              it ->
                  it.drop(
                      it.primary,
                      "ip saddr { %s, %s }"
                          .formatted(it.standby.place().host(), it.bystander.place().host()))),
          reported(
              "primary-host-crashed",
              "member_unreachable",
              WRITES_RESUME,
              it -> it.primary.crash()),
          cured("primary-data-deleted", WRITES_RESUME, Breakages::deleteData),
          reported("primary-page-damaged", "damaged_pages", PRIMARY_STAYS, Breakages::damagePage),
          reported("primary-read-only", "commits_failing", WRITES_RESUME, Breakages::makeReadOnly),
          reported(
              "pgbouncer-database-disabled",
              "pgbouncer_",
              PRIMARY_STAYS,
              Breakages::disableDatabase),
          reported(
              "primary-port-closed-while-pooled",
              "(primary|standby)_unreachable",
              WRITES_RESUME,
              it -> {
                useLocalPooler(it);
                closePrimaryPort(it);
              }),
          reported(
              "primary-port-closed-without-strict-mode",
              "primary_unreachable",
              WRITES_RESUME,
              it -> {
                setStrictMode(it, "false");
                it.repairBy(() -> setStrictMode(it, "after_first_standby"));
                useLocalPooler(it);
                it.drop(it.primary, "tcp dport 5432");
                it.awaitClient(it.watched.direct(it.primary), Service.NOTHING);
                it.judgeServerBy(it.primary, it.pooled(it.primary));
              }));

  private Breakages() {}

  private static void closePrimaryPort(Scene scene) {
    scene.drop(scene.primary, "tcp dport 5432");
    scene.watched.cluster().awaitPrimary(List.of(scene.standby, scene.bystander), Comparison.LIMIT);
  }

  /** Such an application keeps a primary that no other host can reach, as long as it commits. */
  private static void useLocalPooler(Scene scene) {
    var application =
        RowWriter.inTurn(
            List.of(scene.watched.pooled(scene.primary)), HealthTest.WRITER, scene.log);
    scene.repairBy(application::close);
  }

  private static void setStrictMode(Scene scene, String value) {
    scene.bystander.operate("edit-config", "--force", "-s", "synchronous_mode_strict=" + value);
  }

  private static void dropAgentDatabase(Scene scene) throws SQLException {
    scene.execute(scene.primary, "DROP DATABASE postgres WITH (FORCE)");
    scene.repairBy(() -> scene.execute(scene.primary, "CREATE DATABASE postgres"));
    Await.pause(WatchedCluster.START_TIMEOUT.plusSeconds(5));
  }

  /** The rename makes it one step; PostgreSQL would notice only within a minute. */
  private static void deleteData(Scene scene) {
    var data = scene.primary.dataDir().toString();
    OsProcess.require(List.of("sh", "-c", "mv \"$0\" \"$0.gone\" && rm -rf \"$0.gone\"", data));
    scene.watched.cluster().awaitPrimary(List.of(scene.standby, scene.bystander), Comparison.LIMIT);
  }

  /** A table that is rewritten bypasses the shared buffers, so its next reader gets the file. */
  private static void damagePage(Scene scene) throws SQLException {
    var primary = scene.primary;
    scene.execute(primary, "CREATE TABLE damaged AS SELECT 1 AS n", "VACUUM FULL damaged");
    scene.repairBy(() -> scene.execute(primary, "DROP TABLE damaged", "SELECT pg_stat_reset()"));
    try (var link = scene.watched.asSuperuser(primary).connect()) {
      var file = primary.dataDir().resolve(link.ask("SELECT pg_relation_filepath('damaged')"));
      OsProcess.require(
          List.of(
              "dd",
              "if=/dev/urandom",
              "of=" + file,
              "bs=64",
              "seek=64",
              "count=1",
              "conv=notrunc"));
    }
    assertThatThrownBy(() -> scene.execute(primary, "SELECT n FROM damaged"))
        .hasMessageContaining("invalid page");
  }

  private static void makeReadOnly(Scene scene) throws SQLException {
    var watched = scene.watched;
    scene.alterSystem(scene.primary, "default_transaction_read_only", "on");
    scene.awaitClient(watched.direct(scene.primary), Service.READS);
    scene.judgeServerBy(
        scene.primary, new Client(readWrite(watched.direct(scene.primary)), scene.log));
    for (var node : watched.cluster().nodes()) {
      scene.judgePoolerBy(node, new Client(readWrite(watched.pooled(node)), scene.log));
    }
  }

  private static Target readWrite(Target target) {
    return () -> {
      var link = target.connect();
      link.ask("SELECT set_config('default_transaction_read_only', 'off', false)");
      return link;
    };
  }

  private static void disableDatabase(Scene scene) throws SQLException {
    var watched = scene.watched;
    scene.execute(scene.primary, "CREATE DATABASE other OWNER app");
    var log = WriteLog.create(watched.target(scene.primary, scene.primary.place(), "other", "app"));
    scene.console(scene.standby, "DISABLE app", "ENABLE app");
    scene.awaitClient(watched.pooled(scene.standby), Service.NOTHING);
    var other =
        watched.target(scene.standby, watched.poolers().place(scene.standby), "other", "app");
    scene.judgePoolerBy(scene.standby, new Client(other, log));
  }

  private static void denyThreads(Scene scene) {
    var pid = scene.primary.agentPid().orElseThrow();
    var restore = ResourceLimit.THREADS.exhaust(scene.watched.cluster(), pid);
    Await.pause(THREAD_SHORTAGE);
    restore.run();
  }

  private static void denyDescriptors(Scene scene) {
    scene.repairBy(scene.watched.poolers().denyDescriptors(scene.standby)::run);
  }

  /** Like an application that leaks connections, it also takes those that become free later. */
  private static void exhaustConnections(Scene scene) {
    var target = scene.watched.direct(scene.primary);
    var links = new ConcurrentLinkedQueue<Target.Link>();
    var leak = Executors.newSingleThreadScheduledExecutor();
    var _ =
        leak.scheduleWithFixedDelay(
            () -> {
              try {
                while (!leak.isShutdown()) {
                  links.add(target.connect());
                }
              } catch (SQLException _) {
                // None is left for now.
              }
            },
            0,
            500,
            TimeUnit.MILLISECONDS);
    scene.repairBy(() -> {
      leak.close();
      links.forEach(Target.Link::abort);
    });
    scene.awaitClient(target, Service.NOTHING);
  }

  /**
   * The repair follows the hint of {@code commits_blocked}: no standby may be left to confirm it.
   */
  private static void lockRole(Scene scene, String role) throws SQLException {
    scene.execute(scene.primary, "ALTER ROLE %s NOLOGIN".formatted(role));
    scene.repairBy(() ->
        scene.execute(
            scene.primary,
            "SET synchronous_commit = local",
            "ALTER ROLE %s LOGIN".formatted(role)));
    scene.endSessions("usename = '%s'".formatted(role));
  }

  private static void protectRepository(Scene scene) throws SQLException {
    var directory = scene.watched.repository().directory().toString();

    OsProcess.require(List.of("chmod", "-R", "u-w", directory));
    scene.repairBy(() -> {
      OsProcess.require(List.of("chmod", "-R", "u+w", directory));
      // Otherwise the archiver waits a minute before its next attempt.
      scene.execute(scene.primary, NEXT_SEGMENT);
    });
    scene.execute(scene.primary, NEXT_SEGMENT);
  }
}
