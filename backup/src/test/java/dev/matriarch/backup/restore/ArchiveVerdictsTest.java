package dev.matriarch.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.backup.recovery.BackupBootstrap;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.replacement.StepFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One table of archives runs through every command that reads the repository. */
@Tag("archive")
class ArchiveVerdictsTest {
  private static final String ALL = "rows 1,2,3,4,5,6.";
  private static final String MISSED = " The target was missed.";
  private static final String RESTART = "the agent restarts";
  private static final String DATA =
      """
      SELECT 'rows ' || string_agg(n::text, ',' ORDER BY n) || CASE WHEN EXISTS (
        SELECT FROM pg_database WHERE datname ~ '^copy' AND datconnlimit = -1
        AND (pg_stat_file('base/' || oid, true)).size IS NOT NULL) THEN ' and the database.' ELSE '.' END FROM public.t
      """;

  private Path folder;

  @BeforeEach
  void create() throws IOException {
    folder = TestPlace.directory("matriarch-verdicts");
  }

  @AfterEach
  void delete() throws IOException {
    TestPlace.delete(folder);
  }

  @Test
  void allCommandsAgreeWithTheOldestPrograms() throws IOException {
    run("2.33", "13");
  }

  @Test
  void allCommandsAgreeWithTheNewestPrograms() throws IOException {
    run("newest", "18");
  }

  /** pgBackRest and its configuration are found through the environment. */
  private void run(String version, String major) throws IOException {
    var program = TestPrograms.unpacked("pgbackrest", version);
    var postgres = TestPrograms.unpacked("postgresql", major);
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    var environment =
        Map.of(
            "PATH", program.getParent() + ":" + System.getenv("PATH"),
            "PGBACKREST_CONFIG", folder + "/conf",
            "PGBACKREST_CONFIG_INCLUDE_PATH", Files.createDirectory(folder.resolve("conf.d")) + "",
            "PGBACKREST_LOCK_PATH", folder + "/lock");
    assertThat(ChildJvm.run(Table.class, environment, List.of(folder + "", postgres + "")))
        .contains("continued")
        .endsWith("passed");
  }

  record Table(RecordedCluster cluster) {
    static void main(String[] arguments) throws Exception {
      try (var cluster = new RecordedCluster(Path.of(arguments[0]), Path.of(arguments[1]))) {
        var table = new Table(cluster);
        table.targets();
        table.hole();
        table.holeAtFork();
        table.damagedSegment();
        table.foreignTimeline();
      }
      System.out.println("passed");
    }

    private void targets() throws Exception {
      recovers(to(cluster.afterFirstRow), "rows 1 and the database.");
      recovers(to("point:" + RecordedCluster.POINT), "rows 1 and the database.");
      recovers(to("point:it's"), "no restore point \"it's\"");
      recovers(to(cluster.beforeDrop), "rows 1,2,3 and the database.");
      recovers(to(cluster.afterLastCommit), ALL);
      assertThat(restore(to(cluster.afterLastCommit))).endsWith(MISSED);
      assertThat(restore(to(cluster.afterFirstRow))).doesNotContain(MISSED);
      var end =
          ClusterArchive.read(cluster.host.postgres, cluster.view())
              .wal()
              .lastWrite()
              .plusSeconds(2);
      TestHost.eventually("the archive's last second ends", () -> Instant.now().isAfter(end));
      recovers(to(end.toString()), "the WAL archive ends at");
      recovers(to("1/0"), "the WAL archive ends at 0/");
    }

    private void hole() throws Exception {
      var file = cluster.stored(cluster.segment);
      var aside = Files.move(file, file.resolveSibling("aside"));
      var refusal = "has a hole: %s is missing".formatted(cluster.segment);

      recovers(RecoveryRequest.LATEST, refusal);
      recovers(to("1/0"), refusal);
      recovers(to("point:" + RecordedCluster.POINT), "may have a later one");
      // The times of the files cannot show that this target lies after the hole. The replay does.
      recovers(to(cluster.afterLastCommit), refusal);
      recovers(
          new RecoveryRequest(new RestoreTarget.Latest(), Optional.empty(), true, false),
          "rows 1,2,3,4.");
      assertThat(test()).contains(refusal);
      assertThat(list()).contains("\"hole\":\"" + cluster.segment);
      assertThat(forStandby()).contains("lacks " + cluster.segment);
      Files.move(aside, file);
    }

    /** Only the old timeline has the segment of the fork, and its WAL continues beyond the fork. */
    private void holeAtFork() throws Exception {
      var data = ClusterArchive.read(cluster.host.postgres, cluster.view()).wal().lineage(2);
      var fork = data.history().forkOf(1).orElseThrow().bytes();
      var file = cluster.stored(data.segment(fork / data.segmentBytes()));
      var abandoned = Path.of(file.toString().replace("/00000002", "/00000001"));
      Files.move(file, abandoned);

      recovers(
          new RecoveryRequest(new RestoreTarget.Latest(), Optional.of(2), true, false),
          "rows 1,2,3,4.");
      Files.move(abandoned, file);
    }

    /** pgBackRest can read it, so only a replay notices. */
    private void damagedSegment() throws Exception {
      var file = cluster.stored(cluster.segment);
      var intact = Files.readAllBytes(file);
      var wal = new GZIPInputStream(new ByteArrayInputStream(intact)).readAllBytes();
      wal[100]++;
      try (var out = new GZIPOutputStream(Files.newOutputStream(file))) {
        out.write(wal);
      }
      var refusal = "WAL segment %s is missing or damaged".formatted(cluster.segment);

      recovers(RecoveryRequest.LATEST, refusal);
      assertThat(test()).contains(refusal);
      assertThat(list()).doesNotContain("hole");
      Files.write(file, intact);
    }

    /** A copy of the cluster has archived a branch of its own, which is longer. */
    private void foreignTimeline() throws Exception {
      var file = cluster.stored(cluster.segment);
      var archive = file.resolve("../..").normalize();
      var directory = Files.createDirectory(archive.resolve("0000000300000000"));
      Files.copy(file, directory.resolve("0000000300000000000000FF-" + "0".repeat(40) + ".gz"));
      Files.writeString(
          archive.resolve("00000003.history"),
          "1\t%s\tbefore 2027\n".formatted(cluster.afterFirstRow));

      assertThat(restore(RecoveryRequest.LATEST)).contains(ALL);
      assertThat(test()).startsWith("passed");
      assertThat(list()).contains("\"until\"").doesNotContain("hole", "wal_missing", "abandoned");
      assertThat(forStandby()).endsWith("D");
      // Only the cluster's record says which of the branches is its own.
      assertThat(newCluster(RecoveryRequest.LATEST)).contains("Choose one with --timeline");
      assertThat(
              newCluster(
                  new RecoveryRequest(new RestoreTarget.Latest(), Optional.of(2), false, false)))
          .contains(ALL);
    }

    private static RecoveryRequest to(String target) {
      return new RecoveryRequest(RestoreTarget.parse(target), Optional.empty(), false, false);
    }

    private void recovers(RecoveryRequest request, String verdict) throws Exception {
      assertThat(restore(request)).as("restore, %s", request).contains(verdict);
      assertThat(newCluster(request)).as("init --from-backup, %s", request).contains(verdict);
    }

    private String restore(RecoveryRequest request) throws Exception {
      try {
        var planned =
            new RestorePlanner(cluster.host.postgres, cluster.view())
                .plan(request, RestorePlan.RESTORE);
        return restore(planned.plan(), planned.wal());
      } catch (StepFailure e) {
        return StepFailure.reason(e);
      }
    }

    private String restore(RestorePlan plan, ExpectedWal wal) throws Exception {
      var host = cluster.host;
      var directory = new RestoreDirectory(host.postgres, plan);
      var server = new PrivateServer(host.postgres, plan);
      try {
        directory.copy(_ -> {});
        var drop = recoverAcrossRestart(plan, wal);
        if (drop.isPresent()) {
          return restore(plan.stoppingBefore(drop.get()), wal);
        }
        var _ = server.open(host.dynamic());
        try (var connection =
            host.postgres.local().openBySocket(directory.path(), TestHost.PATIENCE)) {
          return Sql.value(connection, DATA).orElseThrow()
              + (server.hasMissedTarget() ? MISSED : "");
        }
      } finally {
        server.stop();
        directory.delete();
      }
    }

    /** The first agent ends at its first report of progress, and the next one continues. */
    private Optional<Lsn> recoverAcrossRestart(RestorePlan plan, ExpectedWal wal) throws Exception {
      var host = cluster.host;
      try {
        return new PrivateServer(host.postgres, plan)
            .recover(
                host.dynamic(),
                Optional.of(wal),
                _ -> {
                  throw new StepFailure(RESTART);
                });
      } catch (StepFailure e) {
        if (!RESTART.equals(e.getMessage())) {
          throw e;
        }
        System.out.println("continued");
        return new PrivateServer(host.postgres, plan)
            .recover(host.dynamic(), Optional.of(wal), _ -> {});
      }
    }

    private String newCluster(RecoveryRequest request) throws IOException {
      var repository =
          new BackupSettings.Repository(cluster.folder + "/repo", Optional.empty(), 2, false);
      var source = new BootstrapMethod.FromBackup("main", repository, request, Optional.empty());
      try (var host = cluster.member("b", "")) {
        if (new BackupBootstrap(host.postgres, source).run(host.dynamic())
            instanceof Outcome.Failed(var reason)) {
          return reason;
        }
        assertThat(host.dataDir())
            .isDirectoryNotContaining("glob:**{.restored,/matriarch.restore.*}");
        var tools = host.postgres.resources().tools().found().orElseThrow();
        return new SingleUser(
                tools.binaries(), tools.user(), host.dataDir(), host.postgres.agentDir())
            .run(DATA)
            .toString();
      }
    }

    private String test() throws Exception {
      var host = cluster.host;
      try {
        var planned =
            new RestorePlanner(host.postgres, cluster.view())
                .plan(RecoveryRequest.LATEST, RestorePlan.TEST);
        return "passed "
            + new TestCopy(host.postgres, planned.plan())
                .check(host.dynamic(), planned.wal(), _ -> {});
      } catch (StepFailure e) {
        return StepFailure.reason(e);
      } finally {
        TestCopy.cleanUp(host.postgres);
      }
    }

    private String list() throws IOException {
      return new BackupListing(cluster.host.postgres, cluster.view()).json();
    }

    /**
     * The leader has only the last archived segment. Returns the backup's label, or the refusal.
     */
    private String forStandby() {
      var archive = ClusterArchive.read(cluster.host.postgres, cluster.view());
      var leader = archive.wal().lineage(2);
      var retained = new Lsn(leader.number(archive.wal().lastSegment(2)) * leader.segmentBytes());
      return switch (RecoveryRules.forStandby(archive.stanza(), archive.wal(), leader, retained)) {
        case RecoveryRules.Route it -> it.backup().summary().label();
        case RecoveryRules.Refused it -> it.reason();
      };
    }
  }
}
