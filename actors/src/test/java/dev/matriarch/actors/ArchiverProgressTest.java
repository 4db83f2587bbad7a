package dev.matriarch.actors;

import static dev.matriarch.actors.ArchivingPair.BOTH;
import static dev.matriarch.actors.ArchivingPair.READABLE_SHELL;
import static dev.matriarch.actors.ArchivingPair.SHELL;
import static dev.matriarch.actors.ArchivingPair.awaitArchiver;
import static dev.matriarch.actors.ArchivingPair.fillSegment;
import static dev.matriarch.actors.ArchivingPair.wal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.protocol.node.state.NodeTask;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A primary's archiver neither stops for good nor leaves out WAL, whatever the archive refuses. */
@Tag("archive")
class ArchiverProgressTest {
  @ParameterizedTest
  @ValueSource(strings = {SHELL, "2.45", "newest"})
  void aRefusedPartialSegmentIsSkipped(String kind) throws Exception {
    try (var pair = new ArchivingPair(kind)) {
      var last = pair.killPrimary(Optional.empty());
      pair.archiveCopy(last, last + ".partial", true);

      pair.promote(2);

      awaitArchiver(pair.next.host, fillSegment(pair.next.host));
      assertThat(pair.gap(pair.next.host)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {SHELL, READABLE_SHELL, "2.45"})
  void aFullArchiveIsNotMistakenForADuplicate(String kind) throws Exception {
    try (var pair = new ArchivingPair(kind)) {
      var backlog = List.of(fillSegment(pair.old.host), fillSegment(pair.old.host));
      var _ = pair.killPrimary(Optional.of(backlog.getFirst()));
      pair.fillArchive();

      pair.promote(2);
      var host = pair.next.host;
      var own = fillSegment(host);
      TestHost.eventually(
          "the archive has refused segments for long",
          () -> {
            ArchiveCommands.wakeArchiver(host.dataDir());
            return host.answers(
                "SELECT last_failed_time > last_archived_time + '12 s' IS TRUE FROM"
                    + " pg_stat_archiver",
                "t");
          });
      assertThat(pair.isArchived("00000002.history")).isTrue();
      assertThat(pair.next.view().self().archiveBacklog().orElseThrow().firstSegment())
          .isEqualTo(backlog.getFirst());
      pair.makeRoom();

      awaitArchiver(host, own);
      for (var segment : backlog) {
        pair.awaitArchived(segment);
      }
      assertThat(pair.gap(host)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {READABLE_SHELL, "2.45", "newest"})
  void aSegmentThatDiffersFromItsArchivedCopyIsReportedAndSkipped(String kind) throws Exception {
    try (var pair = new ArchivingPair(kind)) {
      var host = pair.old.host;
      var contested = fillSegment(host);
      var later = fillSegment(host);
      pair.archiveCopy(contested, contested, true);

      pair.repairArchive();

      awaitArchiver(host, later);
      awaitArchiver(host, contested);
      assertThat(pair.gap(host).orElseThrow()).contains("a different " + contested);
      var kept = host.postgres.unarchivedWal().directories().getFirst();
      assertThat(kept.path().resolve(contested)).exists();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {READABLE_SHELL, BOTH})
  void anIdenticalCopyInTheArchiveIsNoGap(String kind) throws Exception {
    try (var pair = new ArchivingPair(kind)) {
      var duplicate = fillSegment(pair.old.host);
      var missing = fillSegment(pair.old.host);
      var _ = pair.killPrimary(Optional.of(duplicate));
      pair.archiveCopy(duplicate, duplicate, false);

      pair.promote(2);

      pair.awaitArchived(missing);
      awaitArchiver(pair.next.host, duplicate);
      assertThat(pair.gap(pair.next.host)).isEmpty();
    }
  }

  /** In asynchronous mode it fails on all files if the first in the queue is empty or missing. */
  @Test
  void theNewestPgBackRestArchivesSkippedTimelinesAndIgnoresARemovedSegment() throws Exception {
    try (var pair = new ArchivingPair("newest")) {
      var _ = pair.killPrimary(Optional.empty());
      var orphan = "archive_status/000000010000000000000000.ready";
      Files.createFile(wal(pair.next.host, orphan));

      pair.promote(4);

      for (var file : List.of("00000004.history", "00000002.history", "00000003.history")) {
        pair.awaitArchived(file);
      }
    }
  }

  /** As with an archive that has room only for a segment that compresses well. */
  @Test
  void aSegmentThatIsWronglyTakenForADuplicateStillReachesTheArchive() throws Exception {
    try (var pair = new ArchivingPair(SHELL)) {
      var refused = fillSegment(pair.old.host);
      var _ = pair.killPrimary(Optional.of(refused));
      var refusal = pair.refuse(refused);
      pair.promote(2);
      var host = pair.next.host;
      awaitArchiver(host, refused);
      assertThat(pair.gap(host).orElseThrow()).contains("archive_command refused " + refused);
      // The archiver makes its three attempts whatever the status is.
      awaitArchiver(host, fillSegment(host));

      Files.delete(refusal);

      pair.awaitArchived(refused);
      TestHost.eventually("the gap has ended", () -> pair.gap(host).isEmpty());
    }
  }

  /** As after a crash between the command and the change of the status. */
  @Test
  void aSegmentThatARestartedPrimaryHadAlreadyArchivedDoesNotBlockIt() throws Exception {
    try (var pair = new ArchivingPair(SHELL)) {
      var host = pair.old.host;
      var duplicate = fillSegment(host);
      var later = fillSegment(host);
      pair.archiveCopy(duplicate, duplicate, false);
      var postmaster = host.postmaster();
      pair.old.supervisor.tell(new Supervisor.Task(NodeTask.RESTART));
      TestHost.eventually("the restart", () -> host.hasRestartedSince(postmaster));

      pair.repairArchive();

      awaitArchiver(host, later);
      awaitArchiver(host, duplicate);
      assertThat(pair.gap(host).orElseThrow()).contains("archive_command refused " + duplicate);
    }
  }

  /** Otherwise the shutdown would become immediate after 15 s. */
  @Test
  @Tag("timing")
  void aPrimaryThatIsStillStoppingLeavesItsBacklogToItsSuccessor() throws Exception {
    try (var pair = new ArchivingPair(SHELL)) {
      var host = pair.old.host;
      host.execute("ALTER SYSTEM SET archive_command = 'sleep 1'");
      host.execute("SELECT pg_reload_conf()");
      pair.promote(2);
      host.execute(
          "SELECT pg_logical_emit_message(false, 'x', 'x'), pg_switch_wal()"
              + " FROM generate_series(1, 60)");
      var postmaster = host.postmaster();

      pair.old.supervisor.tell(new Supervisor.Task(NodeTask.RESTART));

      TestHost.eventually("the restart", () -> host.hasRestartedSince(postmaster));
      assertThat(host.postgres.agentDir().resolve("control/postgresql.log"))
          .content()
          .contains("received fast shutdown request")
          .doesNotContain("received immediate shutdown request");
    }
  }

  @Test
  @Tag("postgres")
  void theLastCommitOfTheOldPrimaryIsArchivedWithoutFurtherWrites() throws Exception {
    try (var pair = new ArchivingPair(SHELL)) {
      var backlog = List.of(fillSegment(pair.old.host), fillSegment(pair.old.host));
      var last = pair.killPrimary(Optional.of(backlog.getFirst()));
      for (var segment : backlog) {
        // As after a copy through the agent port.
        Files.delete(wal(pair.next.host, "archive_status/" + segment + ".done"));
      }

      pair.promote(2);

      for (var segment : backlog) {
        pair.awaitArchived(segment);
      }
      pair.awaitArchived("00000002" + last.substring(8));
    }
  }
}
