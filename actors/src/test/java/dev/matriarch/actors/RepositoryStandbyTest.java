package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.backup.PgBackRestFile;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.backup.DeltaRules;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members that use the repository of {@code backup.repository}, with the real pgBackRest. */
@Tag("restore")
class RepositoryStandbyTest {
  @TempDir private Path folder;

  /** pgBackRest and its configuration are found through the environment. */
  @ParameterizedTest
  @CsvSource({"2.45, away", "newest, away", "2.45, delta", "newest, delta", "newest, hanging"})
  void aStandbyReturns(String version, String scenario) throws IOException {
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

    assertThat(ChildJvm.run(Scenario.class, environment, List.of(folder.toString(), scenario)))
        .contains("the scenario has passed");
  }

  static final class Scenario {
    private final ActorTestKit kit = ActorTestKit.create();
    private final TestAgent.Hub hub = new TestAgent.Hub(kit);
    private final List<TestHost> hosts = new ArrayList<>();
    private final Path folder;
    private Optional<String> identifier = Optional.empty();

    Scenario(Path folder) {
      this.folder = folder;
    }

    static void main(String[] arguments) throws Exception {
      var scenario = new Scenario(Path.of(arguments[0]));
      try {
        var a = scenario.bootstrap();
        var c = scenario.follower(scenario.host("c"), a, 1);
        c.streams();
        switch (arguments[1]) {
          case "away" -> scenario.away(a, c);
          case "delta" -> scenario.delta(a, c);
          case "hanging" -> scenario.hanging(a, c);
          default -> throw new IllegalArgumentException(arguments[1]);
        }
        System.out.println("the scenario has passed");
      } finally {
        scenario.kit.shutdownTestKit();
        for (var host : scenario.hosts) {
          host.postgres.stop(true);
          new WalTransfers(host.dataDir()).end(Spool.values());
          host.close();
        }
      }
    }

    /** The former primary has archived WAL beyond the fork. */
    private void away(TestAgent a, TestAgent c) throws Exception {
      var b = follower(host("b"), a, 1);
      awaitRows(b, a);
      stop(c);
      write(a);
      awaitRows(b, a);
      b.leads(record(b, 3));
      b.isReady();
      write(a);
      stop(a);
      configureFor(b.host);
      outrun(b);

      for (var back : List.of(follower(c.host, b, 3), follower(a.host, b, 3))) {
        awaitRows(back, b);
        TestHost.eventually(
            "the repository is closed", () -> back.host.answers("SHOW restore_command", ""));
        assertThat(back.host.root()).isDirectoryNotContaining("glob:**.replaced");
      }
    }

    private void delta(TestAgent a, TestAgent c) throws Exception {
      var data = c.host.dataDir();
      var wal = data.resolve("pg_wal");
      stop(c);
      Files.createSymbolicLink(wal, Files.move(wal, c.host.root().resolve("wal")));
      Files.createFile(wal.resolve("00000002.history.set-aside"));
      Files.writeString(data.resolve("postgresql.auto.conf"), "work_mem = 7MB\n");
      Files.writeString(data.resolve("base/1/1259"), "damaged");
      outrun(a);
      var bundle = folder.resolve("repo/backup/main/latest/bundle/1");
      block(bundle);
      var first = new TestAgent(kit, c.host, hub);
      first.supervisor.tell(new Supervisor.Task(NodeTask.REBUILD_IN_PLACE));
      first.hears(new LeaseView.Theirs(a.host.name(), record(a, 1)));
      TestHost.eventually(
          "the restore has begun", () -> Files.exists(data.resolve("backup.manifest")));

      first.hears(
          new LeaseView.Theirs(new NodeId("b"), a.record(2, new NodeId("b"), 2, identifier)));
      TestHost.eventually("it is canceled", () -> first.view().self().rebuilding().isEmpty());
      kit.stop(first.supervisor);
      var second = new TestAgent(kit, c.host, hub);
      second.leads(record(second, 2));
      second.told(
          "the lease is refused",
          it -> Optional.of(it).filter(LeadershipRequest.GiveUp.class::isInstance));
      assertThat(data.resolve("postmaster.pid")).doesNotExist();

      Files.move(folder.resolve("blocked"), bundle, StandardCopyOption.REPLACE_EXISTING);
      kit.stop(second.supervisor);
      awaitRows(follower(c.host, a, 1), a);
      assertThat(c.host.root()).isDirectoryNotContaining("glob:**.replaced");
      assertThat(c.host.query("SHOW work_mem")).isEqualTo("7MB");
      assertThat(wal).isSymbolicLink();
      assertThat(Files.size(data.resolve("base/1/1259"))).isGreaterThan(8192);

      var file = PgBackRestFile.path(a.host.agent);
      assertThat(file).content().contains("process-max", "compress-type=zst");
      Files.writeString(
          folder.resolve("more.conf"), "[main:backup]\r\nprocess-max = 3\r\ncompress-type=lz4");
      TestHost.eventually(
          "the agent yields", () -> !Files.readString(file).contains("process-max"));
      assertThat(new PgBackRest(a.host.postgres, "main").info().backups()).hasSize(1);
    }

    private void hanging(TestAgent a, TestAgent c) throws Exception {
      stop(c);
      outrun(a);
      block(folder.resolve("repo/archive/main/archive.info"));
      var back = follower(c.host, a, 1);
      TestHost.eventually("it asks the repository", () -> transfers(c, Spool.GET));

      var _ = back.votes(new Ballot(2, a.host.name(), new StoreId("test")), record(a, 1));
      assertThat(c.host.query("SHOW restore_command")).isEmpty();

      back.hears(new LeaseView.Theirs(a.host.name(), record(a, 1)));
      TestHost.eventually("it gives up", () -> back.view().self().rebuilding().isPresent());
      awaitRows(back, a);
      assertThat(c.host.root()).isDirectoryContaining("glob:**.replaced");
      assertThat(transfers(c, Spool.GET)).isFalse();

      a.host.query("SELECT pg_switch_wal()");
      TestHost.eventually("the archiver hangs", () -> transfers(a, Spool.PUSH));
      var loaded = a.host.query("SELECT pg_conf_load_time()");
      a.host.postgres.resources().reloadRequested().set(true);
      a.supervisor.tell(new Supervisor.Task(NodeTask.CONFIGURE));
      TestHost.eventually(
          "the reload", () -> !a.host.answers("SELECT pg_conf_load_time()", loaded));
      awaitRows(back, a);
      assertThat(a.host.postgres.agentDir().resolve("control/postgresql.log"))
          .content()
          .doesNotContain("Killed");
      a.hears(new LeaseView.Theirs(c.host.name(), record(c, 2)));
      TestHost.eventually("it ends with the primary", () -> !transfers(a, Spool.PUSH));
    }

    private static boolean transfers(TestAgent agent, Spool spool) {
      var option = "--spool-path=" + agent.host.dataDir().resolve(spool.path());
      return ServerProcesses.all().stream()
          .anyMatch(it -> it.commandLine().orElse("").contains(option));
    }

    private void block(Path file) throws Exception {
      Files.move(file, folder.resolve("blocked"));
      TestInstance.run(Optional.empty(), "mkfifo", "-m", "666", file.toString());
    }

    private TestAgent bootstrap() throws Exception {
      Files.writeString(
          folder.resolve("own.conf"),
          "[global]\nrepo1-bundle=y\nlog-level-file=off\nlock-path=" + folder.resolve("lock"));
      var a = new TestAgent(kit, host("a"), hub);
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
    private void configureFor(TestHost leader) throws IOException {
      Files.move(
          Files.createSymbolicLink(folder.resolve("next"), PgBackRestFile.path(leader.agent)),
          folder.resolve("leaders"),
          StandardCopyOption.ATOMIC_MOVE);
    }

    private TestHost host(String name) throws IOException {
      var bootstrap =
          "  backup: {stanza: main, repository: %s/repo}\ninitdb: [{wal-segsize: 1}]"
              .formatted(folder);
      hosts.add(new TestHost(name, TestPlace.directory("matriarch-actors"), "", bootstrap, ""));
      return hosts.getLast();
    }

    private ClusterRecord record(TestAgent leader, int timeline) {
      return leader.record(timeline, leader.host.name(), timeline, identifier);
    }

    private TestAgent follower(TestHost host, TestAgent leader, int timeline) {
      var agent = new TestAgent(kit, host, hub);
      agent.hears(new LeaseView.Theirs(leader.host.name(), record(leader, timeline)));
      return agent;
    }

    private void stop(TestAgent agent) {
      kit.stop(agent.supervisor);
      agent.host.postgres.stop(true);
    }

    /** Returns the archived segment that has the new row. */
    private static String write(TestAgent leader) throws Exception {
      leader.host.execute("INSERT INTO t VALUES (random())");
      var segment = leader.host.query("SELECT pg_walfile_name(pg_switch_wal())");
      TestHost.eventually(
          "the archive has " + segment,
          () ->
              leader.host.answers(
                  "SELECT last_archived_wal >= '%s' IS TRUE FROM pg_stat_archiver"
                      .formatted(segment),
                  "t"));
      return segment;
    }

    /** Writes rows, and removes their WAL. */
    private static void outrun(TestAgent leader) throws Exception {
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

    private static void awaitRows(TestAgent standby, TestAgent leader) throws Exception {
      leader.host.execute("INSERT INTO t VALUES (random())");
      var sql = "SELECT array_agg(n ORDER BY n)::text FROM t";
      var rows = leader.host.query(sql);
      TestHost.eventually(
          "all rows on " + standby.host.name(), () -> standby.host.answers(sql, rows));
    }
  }
}
