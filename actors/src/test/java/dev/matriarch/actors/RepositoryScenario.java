package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.backup.repository.PgBackRestFile;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.backup.DeltaRules;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.ClusterRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/**
 * Members with the repository of {@code backup.repository}. They run in a JVM of their own, because
 * pgBackRest and its configuration are found through the environment.
 */
abstract class RepositoryScenario {
  final ActorTestKit kit = ActorTestKit.create();
  final TestAgent.Hub hub = new TestAgent.Hub(kit);
  final Path folder;
  Optional<String> identifier = Optional.empty();
  private final List<TestHost> hosts = new ArrayList<>();
  private final String backupKeys;

  /**
   * @param backupKeys is appended to the section {@code backup}, and begins with a comma
   */
  RepositoryScenario(Path folder, String backupKeys) {
    this.folder = folder;
    this.backupKeys = backupKeys;
  }

  /** Runs the class, whose {@code main} gets the folder and the name, and returns its output. */
  static String run(
      Class<? extends RepositoryScenario> scenario, Path folder, String version, String name)
      throws IOException {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    var environment =
        Map.of(
            "PATH",
            TestPrograms.unpacked("pgbackrest", version).getParent() + ":" + System.getenv("PATH"),
            "PGHOST",
            "127.0.0.1",
            "PGBACKREST_CONFIG",
            folder + "/leaders",
            "PGBACKREST_CONFIG_INCLUDE_PATH",
            folder.toString());

    var output =
        ChildJvm.run(
            TestPrograms.forPgBackRest(version),
            scenario,
            environment,
            List.of(folder.toString(), name));
    assertThat(output).contains("the scenario has passed");
    return output;
  }

  abstract void play(String name, TestAgent leader) throws Exception;

  final void play(String name) throws Exception {
    try {
      play(name, bootstrap());
      System.out.println("the scenario has passed");
    } finally {
      kit.shutdownTestKit();
      for (var host : hosts) {
        host.postgres.stop(true);
        new WalTransfers(host.dataDir()).end(Spool.values());
        host.close();
      }
    }
  }

  void block(Path file) throws Exception {
    Files.move(file, folder.resolve("blocked"));
    TestInstance.run(Optional.empty(), "mkfifo", "-m", "666", file.toString());
  }

  private TestAgent bootstrap() throws Exception {
    Files.writeString(
        folder.resolve("own.conf"),
        "[global]\nrepo1-bundle=y\nlog-level-file=off\nlock-path=" + folder.resolve("lock"));
    var a = new TestAgent(kit, host("a", ""), hub);
    configureFor(a.host);
    a.leads(record(a, 1));
    identifier = Optional.of(a.systemIdentifier());
    a.leads(record(a, 1));
    a.isReady();
    a.host.execute("CREATE TABLE t AS SELECT random() AS n");
    TestHost.eventually(
        "the first backup", () -> DeltaRules.obstacle(a.view().self().backup()).isEmpty());
    return a;
  }

  /** The agents of one JVM have one environment, so they share the leader's file. */
  void configureFor(TestHost leader) throws IOException {
    Files.move(
        Files.createSymbolicLink(folder.resolve("next"), PgBackRestFile.path(leader.agent)),
        folder.resolve("leaders"),
        StandardCopyOption.ATOMIC_MOVE);
  }

  TestHost host(String name) throws IOException {
    return host(name, "");
  }

  TestHost host(String name, String postgresql) throws IOException {
    var bootstrap =
        "  backup: {stanza: main, repository: %s/repo%s}\ninitdb: [{wal-segsize: 1}]"
            .formatted(folder, backupKeys);
    hosts.add(
        new TestHost(name, TestPlace.directory("matriarch-actors"), "", bootstrap, postgresql));
    return hosts.getLast();
  }

  ClusterRecord record(TestAgent leader, int timeline) {
    return leader.record(timeline, leader.host.name(), timeline, identifier);
  }

  TestAgent follower(TestHost host, TestAgent leader, int timeline) {
    var agent = new TestAgent(kit, host, hub);
    agent.hears(new LeaseView.Theirs(leader.host.name(), record(leader, timeline)));
    return agent;
  }

  void stop(TestAgent agent) {
    kit.stop(agent.supervisor);
    agent.host.postgres.stop(true);
  }

  /** Returns the archived segment that has the new row. */
  static String write(TestAgent leader) throws Exception {
    leader.host.execute("INSERT INTO t VALUES (random())");
    var segment = leader.host.query("SELECT pg_walfile_name(pg_switch_wal())");
    // Not last_archived_wal: a new primary may archive an older file just after this one.
    var queue = new ArchiveQueue(leader.host.dataDir());
    TestHost.eventually("the archive has " + segment, () -> !queue.isUnarchived(segment));
    return segment;
  }

  /** Writes rows, and removes their WAL. */
  static void outrun(TestAgent leader) throws Exception {
    var host = leader.host;
    host.execute("ALTER SYSTEM SET wal_keep_size = 0");
    host.execute("SELECT pg_reload_conf()");
    write(leader);
    var segment = host.dataDir().resolve("pg_wal").resolve(write(leader));
    TestHost.eventually(
        "the WAL is removed",
        () -> {
          host.execute(
              "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM"
                  + " pg_replication_slots WHERE NOT active AND restart_lsn IS NOT NULL");
          host.execute("CHECKPOINT");
          return Files.notExists(segment);
        });
  }

  static void awaitRows(TestAgent standby, TestAgent leader) throws Exception {
    leader.host.execute("INSERT INTO t VALUES (random())");
    var sql = "SELECT array_agg(n ORDER BY n)::text FROM t";
    var rows = leader.host.query(sql);
    TestHost.eventually(
        "all rows on " + standby.host.name(), () -> standby.host.answers(sql, rows));
  }
}
