package dev.matriarch.protocol.slot;

import static dev.matriarch.protocol.slot.ArchiveRetention.SLOT;
import static dev.matriarch.protocol.slot.SlotScene.idle;
import static dev.matriarch.protocol.slot.SlotScene.megabytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.slot.ArchiveRetention.Cause;
import dev.matriarch.protocol.slot.SlotPlan.Step;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Positions are in segments of 1 MB. The standby has replayed 50, and its slot is at 10. */
class ArchiveRetentionTest {
  private static final Step CREATE = new Step.Create(SLOT, false);
  private static final Step DROP = new Step.Drop(SLOT);

  private final SlotScene scene = SlotScene.standby().has(idle(SLOT, 10));
  private ArchiveRetention retention = ArchiveRetention.NONE;
  private Duration now = Duration.ZERO;
  private boolean promotable = true;
  private int timeline = 1;
  private boolean isHeld;
  private int slotsMax = 10;

  @BeforeEach
  void archives() {
    hasFree(1000);
    isArchivedBefore(10);
  }

  @Test
  void theSlotFollowsTheArchiveButNotBeyondReplay() {
    assertThat(steps()).isEmpty();
    isArchivedBefore(12);
    assertThat(steps()).containsExactly(advance(12));
    isArchivedBefore(70);
    assertThat(steps()).containsExactly(advance(50));
    assertThat(retention.condition(true)).isEmpty();
  }

  @Test
  void theArchiveOfAnotherTimelineReleasesOnlyWhatTheDiskLimitRequires() {
    timeline = 2;
    isArchivedBefore(30);
    assertThat(steps()).isEmpty();
    hasFree(35);
    assertThat(steps()).containsExactly(advance(15));
    assertThat(retention.cause()).isEmpty();
  }

  @Test
  void aHeldSlotMovesOnlyForTheDiskLimit() {
    isHeld = true;
    isArchivedBefore(30);
    assertThat(steps()).isEmpty();
    hasFree(35);
    assertThat(steps()).containsExactly(advance(15));
  }

  @Test
  void theSlotIsCreatedOnlyUnderALeaderThatArchives() {
    scene.has();
    assertThat(steps()).containsExactly(CREATE);
    isLedBy(Optional.empty());
    assertThat(steps()).isEmpty();
    assertThat(ArchiveRetention.applies(scene.view())).isFalse();
  }

  @Test
  void withoutALeaderTheSlotStaysUntilTheDiskLimitApplies() {
    scene.leader = Optional.empty();
    assertThat(steps()).isEmpty();
    now = Duration.ofDays(1);
    assertThat(steps()).isEmpty();
    hasFree(30);
    assertThat(steps()).containsExactly(advance(20));
    assertThat(retention.cause()).contains(Cause.DISK_LIMIT);
  }

  @Test
  void theSlotOutlastsARestartOfTheLeadersAgentButNotTheEndOfArchiving() {
    isLedBy(Optional.empty());
    assertThat(steps()).isEmpty();
    now = Duration.ofSeconds(100);
    isArchivedBefore(10);
    assertThat(steps()).isEmpty();
    isLedBy(Optional.empty());
    assertThat(steps()).isEmpty();
    now = Duration.ofSeconds(200);
    assertThat(steps()).isEmpty();
    now = Duration.ofSeconds(220);
    assertThat(steps()).containsExactly(DROP);
  }

  @Test
  void theDiskLimitIsReportedUntilTheArchiveHasPassedTheSlot() {
    hasFree(40);
    assertThat(steps()).isEmpty();
    hasFree(39);
    assertThat(steps()).containsExactly(advance(11));
    scene.has(idle(SLOT, 11));
    hasFree(1000);
    assertThat(steps()).isEmpty();
    assertThat(retention.condition(false).orElseThrow().text()).contains("free disk space");
    isArchivedBefore(11);
    assertThat(steps()).isEmpty();
    assertThat(retention.condition(false)).isEmpty();
  }

  @Test
  void aFullDiskIsNoLossWhileTheArchiveKeepsUp() {
    hasFree(0);
    isArchivedBefore(48);
    assertThat(steps()).containsExactly(advance(48));
    assertThat(retention.cause()).isEmpty();
  }

  @Test
  void aSlotThatIsYoungerThanTheBacklogIsANoteOnceWalIsMissing() {
    isArchivedBefore(9);
    assertThat(steps()).isEmpty();
    assertThat(retention.exposed()).contains("000000010000000000000009");
    assertThat(retention.condition(false)).isEmpty();
    assertThat(retention.condition(true).orElseThrow().severity()).isEqualTo(Severity.NOTE);
  }

  @Test
  void anInvalidatedSlotIsReplaced() {
    scene.has(SlotScene.with(idle(SLOT, 10), false, true));
    assertThat(steps()).containsExactly(DROP, CREATE);
    scene.has(idle(SLOT, 49));
    assertThat(steps()).isEmpty();
    assertThat(retention.cause()).contains(Cause.INVALIDATED);
  }

  @Test
  void theSlotLeavesRoomForAnotherOne() {
    scene.has(idle(SLOT, 10), idle("b", 50), idle("c", 50));
    slotsMax = 4;
    assertThat(steps()).isEmpty();
    scene.has(idle(SLOT, 10), idle("b", 50), idle("c", 50), idle("d", 50));
    assertThat(steps()).containsExactly(DROP);
    assertThat(retention.condition(false).orElseThrow().has(ConditionCode.SLOT_FAILING)).isTrue();
    assertThat(retention.condition(true).orElseThrow().has(ConditionCode.UNARCHIVED_WAL_MISSING))
        .isTrue();
  }

  @Test
  void theSlotIsLeftAloneDuringAPromotionAndDroppedAfterIt() {
    isArchivedBefore(12);
    scene.place = SlotView.Place.PROMOTED_NOW;
    assertThat(steps()).isEmpty();
    scene.place = SlotView.Place.PRIMARY;
    assertThat(steps()).containsExactly(DROP);
  }

  @Test
  void aMemberThatIsNeverPromotedRetainsNothing() {
    promotable = false;
    assertThat(steps()).containsExactly(DROP);
  }

  @Test
  void theSlotIsAdvancedInPlaceBeforeItExpires() {
    scene.has(SlotScene.expiring(idle(SLOT, 10)));
    assertThat(steps()).containsExactly(advance(10));
  }

  @Test
  void aPauseChangesNothing() {
    scene.paused = true;
    isArchivedBefore(12);
    assertThat(steps()).containsExactly(advance(12));
  }

  @Test
  void aSegmentThatHasNotArrivedYetIsNotMissing() {
    slotsMax = 1;
    isArchivedBefore(50);
    assertThat(steps()).containsExactly(DROP);
    assertThat(retention.exposedAndReplayed(scene.view())).isEmpty();
    isArchivedBefore(49);
    assertThat(steps()).containsExactly(DROP);
    assertThat(retention.exposedAndReplayed(scene.view())).isPresent();
  }

  @Test
  void onlyALeadersBacklogShowsThatAllIsRetained() {
    assertThat(steps()).isEmpty();
    assertThat(retention.isKnownToRetainAll(scene.view())).isTrue();
    scene.leader = Optional.empty();
    assertThat(steps()).isEmpty();
    assertThat(retention.isKnownToRetainAll(scene.view())).isFalse();
  }

  private List<Step> steps() {
    retention =
        retention.next(
            new ArchiveRetention.View(scene.view(), promotable, timeline, slotsMax, isHeld), now);
    return retention.steps();
  }

  private static Step advance(int to) {
    return new Step.Advance(SLOT, megabytes(to), true);
  }

  private void hasFree(long segments) {
    scene.space = Optional.of(new WalSpace(segments << 20, 1 << 20));
  }

  private void isArchivedBefore(long segment) {
    isLedBy(Optional.of(new ArchiveBacklog(WalName.segment(1, segment << 20, 1 << 20), List.of())));
  }

  private void isLedBy(Optional<ArchiveBacklog> backlog) {
    scene.ledBy(
        MemberStatus.builder(SlotScene.B).role(PgRole.PRIMARY).archiveBacklog(backlog).build());
  }
}
