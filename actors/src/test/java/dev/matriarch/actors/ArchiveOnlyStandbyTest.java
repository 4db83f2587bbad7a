package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standby with the {@code nostream} tag. */
@Tag("postgres")
class ArchiveOnlyStandbyTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final String NOSTREAM = "tags: {nostream: true}\n";
  private static final Path PGBACKREST = TestPrograms.unpacked("pgbackrest", "newest");

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestAgent.Hub hub = new TestAgent.Hub(kit);
  private final List<TestHost> hosts = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    for (var host : hosts) {
      host.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followsAFailoverOverSkippedTimelinesWithoutAStream(boolean pgBackRest) throws Exception {
    var archive = TestPlace.directory("matriarch-actors");
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    var program =
        "%1$s --repo1-path=%2$s/repo --lock-path=%2$s/lock --log-level-file=off --stanza=main"
            .formatted(PGBACKREST, archive);
    var commands =
        pgBackRest
            ? ", archive_command: \"%1$s --pg1-path=$PWD archive-push %%p\", restore_command: \"%1$s --pg1-path=$PWD archive-get %%f %%p\""
                .formatted(program)
            : ", archive_command: \"cp %%p %1$s/new && mv %1$s/new %1$s/%%f\", restore_command: \"cp %1$s/%%f %%p\""
                .formatted(archive);
    var parameters = ", archive_mode: \"on\"" + commands;
    var a = agent("a", parameters, "");
    var identifier = bootstrap(a);
    if (pgBackRest) {

      var owner = Optional.of(Files.getOwner(a.host.dataDir()).getName());

      TestInstance.run(
          owner,
          "sh",
          "-c",
          "PGHOST=127.0.0.1 PGPASSFILE=%s ".formatted(a.host.settings().pgpass())
              + "%s --pg1-path=%s --pg1-port=%d stanza-create"
                  .formatted(program, a.host.dataDir(), a.host.endpoint().port()));
    }
    var b = agent("b", parameters, "");
    var c = agent("c", parameters, NOSTREAM);
    var first = new LeaseView.Theirs(A, a.record(1, A, 1, Optional.of(identifier)));
    b.hears(first);
    c.hears(first);
    b.streams();
    write(a, "CREATE TABLE t AS SELECT 1 AS n");
    awaitRows(c, "1");
    awaitRows(b, "1");
    var postmaster = c.host.postmaster();

    kit.stop(a.supervisor);
    a.host.postgres.stop(false);
    var second = b.record(2, B, 4, Optional.of(identifier));
    b.leads(second);
    c.hears(new LeaseView.Theirs(B, second));
    b.isReady();
    write(b, "INSERT INTO t VALUES (2)");

    awaitRows(c, "2");
    assertThat(c.host.postmaster()).isEqualTo(postmaster);
    assertThat(c.host.query("SHOW primary_conninfo")).isEmpty();
    TestHost.eventually(
        "the agent has observed it",
        () -> c.view().self().replicationState().equals(Optional.of("in archive recovery")));
    assertThat(c.view().self().tags().isPassive()).isTrue();
    TestInstance.run(Optional.empty(), "rm", "-rf", archive.toString());
  }

  @Test
  void noStandbyFollowsARestoredCopyThatWritesToTheArchive() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    var archive = Files.createDirectory(root.resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    var parameters =
        ", archive_mode: \"on\", archive_command: \"cp %%p %1$s/$$ && mv %1$s/$$ %1$s/%%f\", restore_command: \"cp %1$s/%%f %%p\""
            .formatted(archive);
    hosts.add(new TestHost("b", root, parameters));
    var copy = new TestAgent(kit, hosts.getFirst(), hub);
    var a = agent("a", parameters, "");
    var identifier = Optional.of(bootstrap(a));
    var c = agent("c", parameters, NOSTREAM);
    var first = new LeaseView.Theirs(A, a.record(1, A, 1, identifier));
    c.hears(first);
    copy.hears(first);
    copy.streams();
    write(a, "CREATE TABLE t AS SELECT 1 AS n");
    awaitRows(c, "1");

    copy.leads(copy.record(2, B, 2, identifier));
    var foreign = archive.resolve("00000002.history");
    TestHost.eventually("the copy has archived its timeline", () -> Files.exists(foreign));
    kit.stop(copy.supervisor);
    copy.host.postgres.stop(true);
    write(a, "INSERT INTO t VALUES (2)");
    awaitRows(c, "2");

    var b = agent("b", parameters, "");
    b.hears(first);
    b.streams();
    awaitRows(b, "2");
    TestHost.eventually(
        "a reports it",
        () -> a.view().self().problems().toString().contains("another server's 00000002.history"));

    kit.stop(a.supervisor);
    a.host.postgres.stop(false);
    // As after an earlier election of the same leader, c needs no change of its upstream.
    c.hears(new LeaseView.Theirs(A, a.record(2, A, 3, identifier)));
    b.leads(b.record(2, B, 3, identifier));
    b.isReady();
    write(b, "INSERT INTO t VALUES (3)");
    awaitRows(c, "3");
    var status = b.host.dataDir().resolve("pg_wal/archive_status/00000002.history.done");
    TestHost.eventually("the skipped number counts as archived", () -> Files.exists(status));
    assertThat(foreign).isNotEmptyFile();
  }

  /** As after recover-majority, whose record is already beyond the lost members' timelines. */
  @Test
  void aSkippedTimelineThatTheAgentHasNeverSeenKeepsItsHistoryFile() throws Exception {
    var archive = TestPlace.directory("matriarch-actors");
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    var parameters =
        ", archive_mode: \"on\", archive_command: \"cp %%p %1$s/$$ && mv %1$s/$$ %1$s/%%f\", restore_command: \"test ! -e %1$s/outage && cp %1$s/%%f %%p\""
            .formatted(archive);
    var a = agent("a", parameters, "");
    var identifier = Optional.of(bootstrap(a));
    var b = agent("b", parameters, "");
    b.hears(new LeaseView.Theirs(A, a.record(1, A, 1, identifier)));
    b.streams();
    var outage = Files.createFile(archive.resolve("outage"));
    // Behind a missing number, so that only the promotion can come across it.
    var history = "1\t0/9000000\tno recovery target specified";
    var lost = Files.writeString(archive.resolve("00000003.history"), history);

    kit.stop(a.supervisor);
    a.host.postgres.stop(false);
    b.leads(b.record(2, B, 5, identifier));

    var last = archive.resolve("00000004.history");
    TestHost.eventually(
        "the failed reads are reported",
        () -> b.view().self().problems().toString().contains("cannot read 00000005.history"));
    assertThat(last).doesNotExist();
    Files.delete(outage);
    TestHost.eventually("the last skipped number is archived", () -> Files.exists(last));
    assertThat(archive.resolve("00000002.history")).content().contains("skipped");
    assertThat(lost).hasContent(history);
    TestInstance.run(Optional.empty(), "rm", "-rf", archive.toString());
  }

  @Test
  void withoutRestoreCommandItKeepsStreamingAndReportsWhy() throws Exception {
    var a = agent("a", "", "");
    var record = a.record(1, A, 1, Optional.of(bootstrap(a)));
    var c = agent("c", "", NOSTREAM);

    c.hears(new LeaseView.Theirs(A, record));

    c.streams();
    assertThat(c.view().self().tags()).isEqualTo(Tags.NONE);
    assertThat(c.view().self().problems().orElseThrow())
        .anyMatch(it -> it.contains("restore_command is not set"));
  }

  private TestAgent agent(String name, String parameters, String more) throws Exception {
    var host = new TestHost(name, TestPlace.directory("matriarch-actors"), parameters, more);
    hosts.add(host);
    return new TestAgent(kit, host, hub);
  }

  private static String bootstrap(TestAgent a) throws Exception {
    a.leads(a.record(1, A, 1, Optional.empty()));
    var identifier = a.systemIdentifier();
    a.leads(a.record(1, A, 1, Optional.of(identifier)));
    a.isReady();
    return identifier;
  }

  private static void write(TestAgent primary, String sql) throws Exception {
    primary.host.execute(sql);
    primary.host.query("SELECT pg_switch_wal()");
  }

  private static void awaitRows(TestAgent standby, String count) throws Exception {
    TestHost.eventually(
        count + " rows on " + standby.host.name(),
        () -> standby.host.answers("SELECT count(*) FROM t", count));
  }
}
