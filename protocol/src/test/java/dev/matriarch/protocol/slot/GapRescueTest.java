package dev.matriarch.protocol.slot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A segment has 1 MB. The standby has those from 5 to 60, its slot at 10, and has replayed 50. */
class GapRescueTest {
  private static final List<String> FILES = segments(5, 60);

  private final SlotScene scene =
      SlotScene.standby().has(SlotScene.idle(ArchiveRetention.SLOT, 10));

  @BeforeEach
  void hasRoom() {
    scene.space = Optional.of(new WalSpace(1 << 30, 1 << 20));
  }

  @Test
  void theRetainedPartOfAGapIsSetAsideOnceInBatches() {
    isLedBy(2, new SegmentRange(segment(3), segment(15)));
    assertThat(GapRescue.NONE.due(scene.view(), FILES)).isEqualTo(segments(10, 13));
    assertThat(GapRescue.NONE.holdsSlot(segments(10, 13), Duration.ZERO)).isTrue();
    assertThat(GapRescue.NONE.withSetAside(segment(13)).due(scene.view(), FILES))
        .isEqualTo(segments(14, 15));
    assertThat(GapRescue.NONE.withSetAside(segment(15)).mayBeDue(scene.view())).isFalse();
  }

  @Test
  void aSegmentThatIsNotReplayedYetWaits() {
    isLedBy(2, new SegmentRange(segment(48), segment(55)));
    assertThat(GapRescue.NONE.mayBeDue(scene.view())).isTrue();
    assertThat(GapRescue.NONE.due(scene.view(), FILES)).isEqualTo(segments(48, 49));
  }

  @Test
  void nothingIsSetAsideThatTheLeaderHasOrOnAFullDisk() {
    isLedBy(2);
    assertThat(GapRescue.NONE.due(scene.view(), FILES)).isEmpty();
    isLedBy(2, new SegmentRange(segment(3), segment(15)));
    scene.space = Optional.of(new WalSpace(15 << 20, 1 << 20));
    assertThat(GapRescue.NONE.due(scene.view(), FILES)).isEmpty();
  }

  @Test
  void theSlotWaitsUntilANewLeaderHasReportedItsGaps() {
    var first = GapRescue.NONE.after(scene.view(), Duration.ZERO);
    assertThat(first.holdsSlot(List.of(), Duration.ZERO)).isFalse();
    isLedBy(2);
    var second = first.after(scene.view(), Duration.ofSeconds(100));
    assertThat(second.holdsSlot(List.of(), Duration.ofSeconds(114))).isTrue();
    assertThat(second.holdsSlot(List.of(), Duration.ofSeconds(115))).isFalse();
  }

  @Test
  void theSlotWaitsAlsoForTheFirstLeaderAfterARestart() {
    isLedBy(2);
    assertThat(
            GapRescue.NONE.after(scene.view(), Duration.ZERO).holdsSlot(List.of(), Duration.ZERO))
        .isTrue();
  }

  /** The leader has also recorded a gap for segment 12, which it has. */
  private void isLedBy(int timeline, SegmentRange... lacking) {
    var gaps = Stream.concat(Stream.of(lacking), Stream.of(SegmentRange.of(segment(12)))).toList();
    scene.ledBy(
        MemberStatus.builder(SlotScene.B)
            .timeline(Optional.of(timeline))
            .archiveRepair(
                Optional.of(
                    new ArchiveRepair(
                        gaps, List.of(lacking), Optional.empty(), Optional.empty(), List.of())))
            .build());
  }

  private static List<String> segments(int first, int last) {
    return IntStream.rangeClosed(first, last).mapToObj(GapRescueTest::segment).toList();
  }

  private static String segment(int number) {
    return WalName.segment(1, (long) number << 20, 1 << 20);
  }
}
