package dev.matriarch.multijvm.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each case with a repository takes up to a minute, so the suite is a selection. */
@Tag("sweep-backup")
class RepositorySweepTest {
  /**
   * Each fault of the repository, each way in which WAL reaches the archive, and a refused file.
   */
  private static final List<String> ON_BOTH_VERSIONS =
      List.of(
          "last-commits",
          "full-in-failover",
          "slow-in-switchover",
          "rewound-backlog",
          "copied-wal",
          "two-promotions");

  @Test
  void theOldestPgBackRestRestoresEveryRow() throws IOException {
    runArchiveCases("2.45", "failing-in-switchover", "slow-in-failover");
  }

  @Test
  void theNewestPgBackRestRestoresEveryRow() throws IOException {
    runArchiveCases("newest", "failing-in-failover", "full-in-switchover");
  }

  @Test
  void aMemberReturnsWithWalFromTheRepository() throws IOException {
    SweepTest.run(
        RepositoryState.WORKING,
        "newest",
        List.of("aimed/unfinished-segment", "aimed/split-record", "rejoin/crash-recovery/standby"));
  }

  @Test
  void aHangingRepositoryBlocksNoChangeOfLeader() throws IOException {
    SweepTest.run(
        RepositoryState.HANGING,
        "newest",
        List.of(
            "failover/fenced/old-primary",
            "switchover/first-commit/new-primary",
            "rejoin/rewind-started/all"));
  }

  private static void runArchiveCases(String pgBackRest, String... more) throws IOException {
    var names = Stream.concat(ON_BOTH_VERSIONS.stream(), Stream.of(more)).map("archive/"::concat);
    var sweep = SweepTest.run(RepositoryState.NONE, pgBackRest, names.toList());
    // Only the cut during a promotion is a race.
    assertThat(sweep.missedSteps()).isSubsetOf("switchover/promotion-requested");
  }
}
