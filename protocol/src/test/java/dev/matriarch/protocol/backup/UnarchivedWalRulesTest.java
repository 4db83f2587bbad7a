package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.backup.RefusalRules.Copy;
import dev.matriarch.protocol.backup.UnarchivedWalRules.KeptFile;
import dev.matriarch.protocol.backup.UnarchivedWalRules.Peers;
import dev.matriarch.protocol.backup.UnarchivedWalRules.Verdict;
import dev.matriarch.protocol.backup.UnarchivedWalRules.WalFiles;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.SegmentRange;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class UnarchivedWalRulesTest {
  private static final long SIZE = 16 << 20;
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");

  /** Timeline 2 begins inside segment 5, and timeline 5 inside segment 9. */
  private static final Lineage CLUSTER =
      Lineage.ofWal(5, TimelineHistory.parse("1 0/5000100\n2 0/9000100"), SIZE);

  private static final Optional<ArchiveBacklog> PAST =
      Optional.of(new ArchiveBacklog(segment(5, 10), List.of()));

  private static String segment(int timeline, int number) {
    return WalName.segment(timeline, number * SIZE, SIZE);
  }

  private static KeptFile file(String name) {
    return new KeptFile(name, SIZE, false, false);
  }

  private static Peers peers(Optional<ArchiveBacklog> backlog, MemberStatus... members) {
    return Peers.of(B, backlog, List.of(members));
  }

  private static MemberStatus member(
      NodeId node, List<SegmentRange> gaps, Optional<SegmentRange> pending) {
    return MemberStatus.builder(node)
        .archiveRepair(Optional.of(new ArchiveRepair(gaps, List.of(), pending, pending, List.of())))
        .build();
  }

  private static Verdict judge(String name, Peers peers) {
    return UnarchivedWalRules.judge(file(name), CLUSTER, Set.of(), peers);
  }

  @Test
  void aPrimarySetsAsideItsCompleteFilesThatAreNotArchived() {
    var names = new TreeSet<>(List.of(segment(1, 4), "00000002.history", "00000003.history"));
    for (var number = 5; number <= 9; number++) {
      names.add(segment(2, number));
    }
    var queued = Set.of(segment(2, 7));
    var done = Set.of(segment(2, 5));
    var primary = new WalFiles(names, queued, done, Optional.of(segment(2, 8)));

    assertThat(UnarchivedWalRules.toSetAside(primary, 2))
        .containsExactly(segment(1, 4), "00000002.history", segment(2, 6), segment(2, 7));
    assertThat(UnarchivedWalRules.archivedAsPrimary(primary, 2, List.of(), SIZE))
        .containsExactly(new SegmentRange(segment(2, 0), segment(2, 5)));

    var rewound = new WalFiles(names, queued, done, Optional.empty());
    assertThat(UnarchivedWalRules.toSetAside(rewound, 1)).as("the source's queue").isEmpty();
    assertThat(UnarchivedWalRules.archivedAsPrimary(rewound, 2, List.of(), SIZE)).isEmpty();
  }

  @Test
  void theWalOfAManualPromotionOrOfAnotherClusterIsNotSetAside() {
    var record =
        Optional.of(
            new ClusterRecord(
                2,
                Optional.of(B),
                Optional.of(B),
                2,
                VoterSet.withUnknownStores(Set.of(A, B, C)),
                Optional.empty(),
                Optional.empty(),
                List.of(entry(1, A), entry(2, B)),
                5_000,
                Optional.of("7"),
                Map.of()));

    assertThat(UnarchivedWalRules.lastLed(B, "7", 0, 2, true, Optional.of(2), record)).isEqualTo(2);
    assertThat(UnarchivedWalRules.lastLed(A, "7", 0, 2, true, Optional.of(0), record)).isEqualTo(1);
    assertThat(UnarchivedWalRules.lastLed(C, "7", 0, 2, true, Optional.of(0), record)).isZero();
    assertThat(UnarchivedWalRules.lastLed(B, "8", 0, 2, true, Optional.of(2), record)).isZero();

    var standbyCluster =
        record.map(it -> it.withConfig(Map.of("standby_cluster", Map.of("host", "source")), 5_000));
    assertThat(UnarchivedWalRules.lastLed(B, "7", 0, 2, false, Optional.of(0), standbyCluster))
        .isZero();
    assertThat(UnarchivedWalRules.lastLed(B, "7", 0, 2, true, Optional.of(0), standbyCluster))
        .isEqualTo(2);
  }

  private static HistoryEntry entry(int timeline, NodeId leader) {
    return new HistoryEntry(timeline, timeline, new Lsn(SIZE), leader, Optional.empty(), "test");
  }

  @Test
  void onlyFilesOfTheClustersHistoryAreArchived() {
    for (var name : List.of(segment(1, 4), segment(2, 5), segment(2, 8), "00000002.history")) {
      assertThat(judge(name, peers(PAST))).as(name).isEqualTo(Verdict.ARCHIVE);
    }
    for (var name : List.of(segment(1, 5), segment(2, 9), segment(3, 7), "00000003.history")) {
      assertThat(judge(name, peers(PAST))).as(name).isEqualTo(Verdict.ABANDONED);
    }
    assertThat(judge(segment(6, 11), peers(PAST))).isEqualTo(Verdict.WAIT);

    var skipped = new KeptFile("00000004.history", 0, false, true);
    assertThat(UnarchivedWalRules.judge(skipped, CLUSTER, Set.of(), peers(PAST)))
        .isEqualTo(Verdict.ARCHIVE);
    assertThat(UnarchivedWalRules.judge(skipped, CLUSTER, Set.of(4), peers(PAST)))
        .isEqualTo(Verdict.ABANDONED);
  }

  @Test
  void noFileIsArchivedByTwoMembersAtOnce() {
    var busy = peers(Optional.of(new ArchiveBacklog(segment(2, 6), List.of("00000002.history"))));
    assertThat(judge(segment(2, 5), busy)).isEqualTo(Verdict.ARCHIVE);
    assertThat(judge(segment(2, 6), busy)).isEqualTo(Verdict.WAIT);
    assertThat(judge("00000002.history", busy)).isEqualTo(Verdict.WAIT);

    var same = Optional.of(SegmentRange.of(segment(1, 4)));
    assertThat(judge(segment(1, 4), peers(PAST, member(A, List.of(), same))))
        .isEqualTo(Verdict.WAIT);
    assertThat(judge(segment(1, 4), peers(PAST, member(C, List.of(), same))))
        .isEqualTo(Verdict.ARCHIVE);
  }

  @Test
  void aRefusedFileIsADuplicateOnlyIfTheArchiveWorksAndNoMemberHasLackedIt() {
    var name = segment(1, 4);
    var gap = peers(PAST, member(C, List.of(SegmentRange.of(name)), Optional.empty()));
    var withoutRange =
        MemberStatus.builder(C)
            .conditions(Optional.of(List.of(ConditionCode.ARCHIVE_GAP.of("may have left a gap"))))
            .build();

    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.UNKNOWN, peers(PAST), true)).isTrue();
    assertThat(UnarchivedWalRules.isDuplicate(segment(1, 3), Copy.UNKNOWN, gap, true)).isTrue();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.UNKNOWN, peers(PAST), false)).isFalse();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.UNKNOWN, peers(Optional.empty()), true))
        .isFalse();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.UNKNOWN, gap, true)).isFalse();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.UNKNOWN, peers(PAST, withoutRange), true))
        .isFalse();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.IDENTICAL, gap, false)).isTrue();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.DIFFERENT, gap, true)).isFalse();
    assertThat(UnarchivedWalRules.isDuplicate(name, Copy.ABSENT, peers(PAST), true)).isFalse();
  }

  @Test
  void theNewestFilesAreGivenUpUntilTheRestTakesNoMoreThanIsFree() {
    var stillInPgWal = new KeptFile(segment(1, 5), SIZE, true, false);
    var files =
        List.of(file(segment(1, 1)), file(segment(1, 2)), file(segment(1, 3)), stillInPgWal);

    assertThat(UnarchivedWalRules.toGiveUp(files, 3 * SIZE)).isEmpty();
    assertThat(UnarchivedWalRules.toGiveUp(files, SIZE)).isEqualTo(files.subList(2, 3));
    assertThat(UnarchivedWalRules.toGiveUp(files, 0)).isEqualTo(files.subList(1, 3));
  }

  @Test
  void aGapIsFilledOnlyByAllItsSegmentsOnTheClustersHistory() {
    var gap = UnarchivedWalRules.missing(segment(1, 3), List.of(segment(2, 7)), CLUSTER);
    var first = new SegmentRange(segment(1, 0), segment(1, 8));
    var second = new SegmentRange(segment(2, 5), segment(2, 6));

    assertThat(gap).isEqualTo(new SegmentRange(segment(1, 3), segment(2, 6)));
    assertThat(UnarchivedWalRules.isFilled(gap, CLUSTER, List.of(first))).isFalse();
    assertThat(UnarchivedWalRules.isFilled(gap, CLUSTER, List.of(first, second))).isTrue();
    assertThat(
            UnarchivedWalRules.isFilled(
                SegmentRange.from(segment(1, 3)), CLUSTER, List.of(first, second)))
        .isFalse();
  }

  @Test
  void aPrimaryDoesNotClaimToHaveArchivedItsOwnGaps() {
    var files = new WalFiles(new TreeSet<>(), Set.of(), Set.of(), Optional.of(segment(2, 9)));
    var skipped = SegmentRange.of(segment(2, 6));
    var gaps =
        List.of(
            SegmentRange.of(segment(2, 8)),
            skipped,
            new SegmentRange(segment(1, 1), segment(1, 3)));

    var archived = UnarchivedWalRules.archivedAsPrimary(files, 2, gaps, SIZE);

    assertThat(archived)
        .containsExactly(
            new SegmentRange(segment(2, 0), segment(2, 5)), SegmentRange.of(segment(2, 7)));
    assertThat(UnarchivedWalRules.isFilled(skipped, CLUSTER, archived)).isFalse();
    assertThat(UnarchivedWalRules.archivedAsPrimary(files, 2, List.of(SegmentRange.ALL), SIZE))
        .isEmpty();
  }

  @Test
  void aSuccessorClaimsOnlyTheSegmentsThatItHadAndDidNotSkip() {
    var had = List.of(segment(1, 1), segment(1, 3), segment(1, 4), segment(2, 5), segment(2, 6));

    assertThat(UnarchivedWalRules.passed(had, List.of(SegmentRange.of(segment(2, 6))), SIZE))
        .containsExactly(
            SegmentRange.of(segment(1, 1)),
            new SegmentRange(segment(1, 3), segment(1, 4)),
            SegmentRange.of(segment(2, 5)));
  }

  @Test
  void withoutASuccessOfItsOwnAMemberNeedsAnotherMembersWordForASegment() {
    var archived = List.of(SegmentRange.of(segment(1, 4)));
    var repair =
        new ArchiveRepair(List.of(), List.of(), Optional.empty(), Optional.empty(), archived);
    var peers = peers(PAST, MemberStatus.builder(C).archiveRepair(Optional.of(repair)).build());

    assertThat(UnarchivedWalRules.isDuplicate(segment(1, 4), Copy.UNKNOWN, peers, false)).isTrue();
    assertThat(UnarchivedWalRules.isDuplicate(segment(1, 3), Copy.UNKNOWN, peers, false)).isFalse();
    assertThat(UnarchivedWalRules.isDuplicate("00000002.history", Copy.UNKNOWN, peers, false))
        .isTrue();
  }
}
