package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.PgBackRestFile;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members that use the repository of {@code backup.repository}, with the real pgBackRest. */
@Tag("archive")
class RepositoryStandbyTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"2.45, away", "newest, away", "2.45, delta", "newest, delta", "newest, hanging"})
  void aStandbyReturns(String version, String scenario) throws IOException {
    var _ = RepositoryScenario.run(Scenario.class, folder, version, scenario);
  }

  static final class Scenario extends RepositoryScenario {
    Scenario(Path folder) {
      super(folder, "");
    }

    static void main(String[] arguments) throws Exception {
      new Scenario(Path.of(arguments[0])).play(arguments[1]);
    }

    @Override
    void play(String name, TestAgent a) throws Exception {
      var c = follower(host("c"), a, 1);
      c.streams();
      assertThat(c.host.dataDir().resolve("backup_label.old")).content().contains("pg_basebackup");
      switch (name) {
        case "away" -> away(a, c);
        case "delta" -> delta(a, c);
        case "hanging" -> hanging(a, c);
        default -> throw new IllegalArgumentException(name);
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
  }
}
