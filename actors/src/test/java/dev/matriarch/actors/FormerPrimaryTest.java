package dev.matriarch.actors;

import static dev.matriarch.actors.FormerPrimary.SHELL;
import static dev.matriarch.actors.FormerPrimary.condition;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.node.state.NodeTask;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A former primary archives what its successor lacks. A real recovery judges the archive. */
class FormerPrimaryTest {
  @Test
  @Tag("postgres")
  void aRewindKeepsTheUnarchivedWalBeforeTheForkAndDoesNotWaitForTheArchive() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      var abandoned = former.failOver();
      TestHost.eventually(
          "the successor reports the gap",
          () -> condition(former.successor, ConditionCode.ARCHIVE_GAP).isPresent());

      var agent = former.rejoin();

      assertThat(former.host.dataDir().resolve("pg_wal").resolve(former.lacking.getFirst()))
          .doesNotExist();
      awaitFailure(agent, "archive_command exited with status 1");
      former.repairArchive();
      assertComplete(former, agent);
      assertThat(former.isArchived(abandoned)).isFalse();
    }
  }

  @Test
  @Tag("archive")
  void afterASwitchoverTheWalSurvivesRestartpointsAndARestartOfTheAgent() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      former.switchOver();
      former.rejoin();
      former.outliveBacklog();

      var agent = former.rejoin();
      former.repairArchive();

      assertComplete(former, agent);
    }
  }

  /** The agent's options are replaced, and those of an operator stay asynchronous. */
  @ParameterizedTest
  @Tag("archive")
  @CsvSource({"2.45, true", "2.45, false", "newest, true", "newest, false"})
  void pgBackRestTakesTheWal(String version, boolean hasAgentsOptions) throws Exception {
    var options =
        hasAgentsOptions
            ? Spool.PUSH.options()
            : "--spool-path=$PWD/pg_wal/pgsql_tmp.push --archive-async"
                + " --lock-path=$PWD/pg_wal/pgsql_tmp.push";
    try (var former = new FormerPrimary(version, options)) {
      var abandoned = former.failOver();
      former.repairArchive();

      assertComplete(former, former.rejoin());
      assertThat(former.isArchived(abandoned)).isFalse();
    }
  }

  @Test
  @Tag("archive")
  void aHangingCommandDoesNotDelayACloneThatReplacesTheLinkedWalDirectory() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      former.switchOver();
      try (var disk = TestMount.at(former.host.root().resolve("disk"), 128)) {
        var wal = moveWal(former.host, disk.path().resolve("wal"));
        var agent = former.rejoin();
        assertThat(disk.path()).isDirectoryContaining("glob:**/wal.unarchived-wal.*");
        former.hang();

        agent.supervisor.tell(new Supervisor.Task(NodeTask.REBUILD));

        TestHost.eventually("it is cloned", () -> !Files.isSymbolicLink(wal));
        assertComplete(former, agent);
        assertThat(disk.path()).isDirectoryNotContaining("glob:**/wal.unarchived-wal.*");
      }
    }
  }

  @Test
  @Tag("archive")
  void theWalIsCopiedIfNoOtherDirectoryIsOnItsFileSystem() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      former.failOver();
      try (var disk = TestMount.at(former.host.root().resolve("disk"), 128)) {
        moveWal(former.host, disk.path());
        var agent = former.rejoin();
        former.repairArchive();

        assertComplete(former, agent);
        former.stopAgent();
      }
    }
  }

  @Test
  @Tag("archive")
  void theNewestWalIsGivenUpWhenItTakesMoreSpaceThanIsFree() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      former.failOver();
      try (var disk = TestMount.at(former.host.root().resolve("disk"), 128)) {
        moveWal(former.host, disk.path().resolve("wal"));
        var agent = former.rejoin();
        var kept = former.host.postgres.unarchivedWal().directories().getFirst();
        var before = UnarchivedWal.names(kept.path());

        var room = kept.freeBytes() - (3 << 19);
        var ballast = Files.write(disk.path().resolve("ballast"), new byte[(int) room]);

        TestHost.eventually(
            "the loss is shown", () -> condition(agent, ConditionCode.ARCHIVE_GAP).isPresent());
        Files.delete(ballast);
        var text = condition(agent, ConditionCode.ARCHIVE_GAP).orElseThrow().text();
        var lost = text.replaceFirst(".*no room to keep its unarchived WAL (\\w{24}).*", "$1");
        assertThat(before).contains(lost);
        assertThat(kept.path().resolve(lost)).doesNotExist();
        assertThat(kept.path().resolve(former.lacking.getFirst())).exists();
        former.stopAgent();
      }
    }
  }

  @Test
  @Tag("archive")
  void aRefusedFileIsKeptUnlessTheLeaderHasArchivedItItself() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      former.failOver();
      var agent = former.rejoin();
      var kept = former.host.postgres.unarchivedWal().directories().getFirst().path();
      awaitFailure(agent, "archive_command exited with status 1");
      former.host.execute("ALTER SYSTEM SET archive_command = ''");
      awaitFailure(agent, "can archive only with an archive_command");
      // Only this host cannot reach the archive, and the leader does not know of its gap.
      former.host.execute("ALTER SYSTEM SET archive_command = 'false'");
      Files.delete(former.successor.host.postgres.agentDir().resolve("control/archive-gap"));
      former.repairArchive();

      TestHost.eventually(
          "the duplicates are deleted",
          () ->
              UnarchivedWal.names(kept).stream().noneMatch(former::isArchived)
                  && former.isArchived("00000002.history")
                  && former
                      .successor
                      .view()
                      .self()
                      .archiveBacklog()
                      .filter(it -> !it.beginsBefore(2))
                      .isPresent());
      assertThat(UnarchivedWal.names(kept)).containsAll(former.lacking);
      former.host.execute("ALTER SYSTEM RESET archive_command");

      assertComplete(former, agent);
    }
  }

  @Test
  @Tag("archive")
  void aSegmentThatWasOverwrittenIsReportedAndNotArchived() throws Exception {
    try (var former = new FormerPrimary(SHELL, "")) {
      former.failOver();
      var agent = former.rejoin();
      var kept = former.host.postgres.unarchivedWal().directories().getFirst().path();
      var recycled = former.lacking.getFirst();
      Files.write(
          kept.resolve(recycled), Files.readAllBytes(kept.resolve(former.lacking.getLast())));

      former.repairArchive();

      TestHost.eventually("the others are archived", () -> Files.notExists(kept));
      assertThat(former.lacking).filteredOn(it -> !former.isArchived(it)).containsExactly(recycled);
      TestHost.eventually(
          "the loss is shown", () -> condition(agent, ConditionCode.ARCHIVE_GAP).isPresent());
      assertThat(condition(former.successor, ConditionCode.ARCHIVE_GAP)).isPresent();
    }
  }

  private static void awaitFailure(TestAgent agent, String text) throws Exception {
    TestHost.eventually(
        "it shows: " + text,
        () ->
            condition(agent, ConditionCode.UNARCHIVED_WAL)
                .filter(it -> it.severity() == Severity.WARNING && it.text().contains(text))
                .isPresent());
  }

  /** Returns the link. */
  private static Path moveWal(TestHost host, Path target) throws Exception {
    var wal = host.dataDir().resolve("pg_wal");
    TestInstance.run(Optional.empty(), "cp", "-aT", wal.toString(), target.toString());
    TestInstance.run(Optional.empty(), "rm", "-r", wal.toString());
    return Files.createSymbolicLink(wal, target);
  }

  private static void assertComplete(FormerPrimary former, TestAgent agent) throws Exception {
    TestHost.eventually(
        "no WAL is left aside", () -> former.host.postgres.unarchivedWal().directories().isEmpty());
    assertThat(former.recover()).isEqualTo(former.committedRows());
    TestHost.eventually(
        "no gap is reported",
        () -> condition(former.successor, ConditionCode.ARCHIVE_GAP).isEmpty());
    TestHost.eventually(
        "no WAL is reported", () -> condition(agent, ConditionCode.UNARCHIVED_WAL).isEmpty());
    TestHost.eventually("it recycles again", () -> former.host.answers("SHOW wal_recycle", "on"));
  }
}
