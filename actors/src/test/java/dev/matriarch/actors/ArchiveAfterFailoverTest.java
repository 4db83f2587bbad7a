package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Real servers share an archive, with the command from PostgreSQL's manual. */
@Tag("postgres")
class ArchiveAfterFailoverTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  private final ActorTestKit kit = TestSystem.create();
  private TestAgent.Hub hub;
  private Path archive;
  private TestHost hostA;
  private TestHost hostB;
  private TestAgent a;
  private TestAgent b;
  private String identifier;

  @BeforeEach
  void start() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    archive = Files.createDirectory(root.resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    var archiving =
        ", archive_mode: \"on\", archive_command: \"test ! -e %1$s/down && test ! -f %1$s/%%f && cp %%p %1$s/%%f\""
            .formatted(archive);
    hostA = new TestHost("a", TestPlace.directory("matriarch-actors"), archiving);
    hostB = new TestHost("b", root, archiving + ", wal_keep_size: 16MB");
    hub = new TestAgent.Hub(kit);
    a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()));
    identifier = a.systemIdentifier();
    var first = a.record(1, A, 1, Optional.of(identifier));
    a.leads(first);
    a.isReady();
    b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, first));
    b.streams();
    hostA.execute("CREATE TABLE t (n int)");
    awaitArchived(fillSegment());
    Files.createFile(archive.resolve("down"));
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    hostA.close();
    hostB.close();
  }

  @Test
  void theSuccessorArchivesTheBacklogAndTheSkippedTimelinesAndIsNotBlockedByADuplicate()
      throws Exception {
    var duplicate = fillSegment();
    var missing = fillSegment();
    awaitBacklog(duplicate);
    // The primary archived this one after its last status.
    Files.copy(hostA.dataDir().resolve("pg_wal").resolve(duplicate), archive.resolve(duplicate));

    failOver(4);

    for (var file : List.of(missing, "00000002.history", "00000003.history", "00000004.history")) {
      awaitArchived(file);
    }
    var original = hostA.dataDir().resolve("pg_wal").resolve(missing);
    TestHost.eventually(
        "the copy is complete", () -> Files.mismatch(archive.resolve(missing), original) < 0);
    assertThat(awaitProblem()).contains("archive_command refused " + duplicate);
  }

  @Test
  void aDuplicateThatDiffersOnlyInItsUnusedPagesDoesNotBlockTheArchiver() throws Exception {
    // Like pgBackRest, this accepts an identical duplicate.
    hostB.execute(
        "ALTER SYSTEM SET archive_command = 'test -f %1$s/%%f || cp %%p %1$s/%%f; cmp %%p %1$s/%%f'"
            .formatted(archive));
    hostB.execute("SELECT pg_reload_conf()");
    var duplicates = List.of(fillSegment(), fillSegment());
    var missing = fillSegment();
    awaitBacklog(duplicates.getFirst());
    awaitReplay();
    for (var name : duplicates) {
      Files.copy(hostA.dataDir().resolve("pg_wal").resolve(name), archive.resolve(name));
      Files.setOwner(archive.resolve(name), Files.getOwner(hostB.dataDir()));
    }
    addLeftovers(duplicates.getLast());

    failOver(2);

    awaitArchived(missing);
    assertThat(problems()).isEmpty();
  }

  @Test
  void anInheritedSegmentIsArchivedWithoutTheLeftoversInItsUnusedPages() throws Exception {
    var segment = fillSegment();
    var last = fillSegment();
    awaitBacklog(segment);
    awaitReplay();
    var original = Files.readAllBytes(hostA.dataDir().resolve("pg_wal").resolve(segment));
    addLeftovers(segment);

    failOver(2);

    awaitArchived(last);
    assertThat(archive.resolve(segment)).hasBinaryContent(original);
  }

  /** As on a cascaded standby: a page of other WAL follows the segment switch. */
  private void addLeftovers(String segment) throws IOException {
    var path = hostB.dataDir().resolve("pg_wal").resolve(segment);
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(1 << 20);
      file.write(Files.readAllBytes(path), 0, 8192);
    }
  }

  @Test
  void theSuccessorWaitsALimitedTimeForAPreviousPrimaryThatIsStopping() throws Exception {
    var inherited = fillSegment();
    awaitBacklog(inherited);
    kit.stop(a.supervisor);
    publishStateOfA(PgState.STOPPING);
    var began = Instant.now();

    failOver(2);

    awaitArchived(inherited);
    assertThat(Files.getLastModifiedTime(archive.resolve(inherited)).toInstant())
        .isAfter(began.plusSeconds(5));
  }

  private void publishStateOfA(PgState state) throws Exception {
    var json =
        new ObjectMapper()
            .registerModules(new Jdk8Module(), new JavaTimeModule())
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    var status = json.<ObjectNode>valueToTree(a.view().self()).put("state", state.text());
    hub.ref.tell(new Members.Publish(json.treeToValue(status, MemberStatus.class)));
    TestHost.eventually(
        "the standby knows it",
        () -> b.view().members().values().stream().anyMatch(it -> it.state() == state));
  }

  @Test
  void aSegmentThatTheSuccessorHasRemovedIsShownUntilTheOperatorConfirms() throws Exception {
    var removed = fillSegment();
    fillSegment();
    hostA.execute("CHECKPOINT");
    awaitReplay();
    hostB.execute("CHECKPOINT");
    // As on a standby that is newer than the backlog.
    try (var files = Files.newDirectoryStream(hostB.dataDir().resolve("pg_wal"), "0*")) {
      for (var file : files) {
        if (String.valueOf(file.getFileName()).compareTo(removed) <= 0) {
          Files.delete(file);
        }
      }
    }
    awaitBacklog(removed);

    failOver(2);

    var problem = awaitProblem();
    assertThat(problem).contains("gap in the WAL archive", "had not archived " + removed);
    Files.delete(Path.of(problem.substring(problem.indexOf("then remove ") + 12)));
    TestHost.eventually("it is not shown", () -> problems().isEmpty());
  }

  @Test
  void withoutALeaderAMemberIsCreatedFromABackupAndReplaysTheWholeArchive() throws Exception {
    Files.delete(archive.resolve("down"));
    var backup = archive.resolve("base");
    TestInstance.run(
        Optional.of(Files.getOwner(hostA.dataDir()).getName()),
        "env",
        "PGPASSFILE=" + hostA.settings().pgpass(),
        TestPrograms.BINARIES.program("pg_basebackup"),
        "--dbname=host=127.0.0.1 user=repl port=" + hostA.endpoint().port(),
        "--checkpoint=fast",
        "--wal-method=none",
        "--no-sync",
        "--pgdata=" + backup);
    hostA.execute("CREATE TABLE later AS SELECT 7 AS n");
    awaitArchived(fillSegment());
    var root = TestPlace.directory("matriarch-actors");
    var method =
        """
          create_replica_methods: [basebackup, backup]
          backup: {command: 'cp -aT %s %s/data', no_params: true, no_leader: 1}
        """
            .formatted(backup, root);
    var restoring = ", restore_command: \"sleep 0.3; cp %s/%%f %%p\"".formatted(archive);
    try (var hostC = new TestHost("c", root, restoring, method)) {
      var c = new TestAgent(kit, hostC, new TestAgent.Hub(kit));
      c.hears(new LeaseView.Vacant(Optional.of(a.record(1, A, 1, Optional.of(identifier)))));
      c.told(
          "a position",
          it ->
              it instanceof LeadershipRequest.Report(var local)
                  ? local.position()
                  : Optional.empty());
      assertThat(hostC.query("SELECT n FROM later")).isEqualTo("7");
      kit.stop(c.supervisor);
    }
  }

  private String fillSegment() throws Exception {
    hostA.execute("INSERT INTO t VALUES (1)");
    return hostA.query("SELECT pg_walfile_name(pg_switch_wal())");
  }

  private void awaitReplay() throws Exception {
    var end = hostA.query("SELECT pg_current_wal_lsn()");
    var hasAll = "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end);
    TestHost.eventually("the standby has all WAL", () -> hostB.answers(hasAll, "t"));
  }

  private void awaitBacklog(String first) throws Exception {
    TestHost.eventually(
        "the standby knows the backlog",
        () ->
            b.view
                .get()
                .map(it -> it.members().get(A))
                .flatMap(MemberStatus::archiveBacklog)
                .filter(it -> it.firstSegment().equals(first))
                .isPresent());
  }

  private void failOver(int timeline) throws Exception {
    hostA.execute("INSERT INTO t VALUES (2)");
    awaitReplay();
    kit.stop(a.supervisor);
    hostA.postgres.stop(true);
    Files.delete(archive.resolve("down"));
    b.leads(b.record(2, B, timeline, Optional.of(identifier)));
  }

  private void awaitArchived(String file) throws Exception {
    TestHost.eventually(file + " is archived", () -> Files.exists(archive.resolve(file)));
  }

  private String awaitProblem() throws Exception {
    TestHost.eventually("a problem is shown", () -> !problems().isEmpty());
    return problems().getFirst();
  }

  private List<String> problems() {
    return b.view.get().flatMap(it -> it.self().conditions()).orElse(List.of()).stream()
        .filter(it -> it.has(ConditionCode.ARCHIVE_GAP))
        .map(Condition::text)
        .toList();
  }
}
