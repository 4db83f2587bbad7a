package dev.matriarch.protocol.slot;

import static dev.matriarch.protocol.slot.SlotScene.C;
import static dev.matriarch.protocol.slot.SlotScene.REPLAYED;
import static dev.matriarch.protocol.slot.SlotScene.idle;
import static dev.matriarch.protocol.slot.SlotScene.inUse;
import static dev.matriarch.protocol.slot.SlotScene.megabytes;
import static dev.matriarch.protocol.slot.SlotScene.notStreaming;
import static dev.matriarch.protocol.slot.SlotScene.primary;
import static dev.matriarch.protocol.slot.SlotScene.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotPlan.Step.Advance;
import dev.matriarch.protocol.slot.SlotPlan.Step.Create;
import dev.matriarch.protocol.slot.SlotPlan.Step.Drop;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SlotExpiryTest {
  private static final ReplicationSlot STREAMING = inUse("b", REPLAYED);
  private static final MemberStatus STUCK = notStreaming(Optional.empty(), Optional.empty(), 1);
  private static final Optional<WalSpace> TIGHT = Optional.of(new WalSpace(10 << 20, 1 << 20));

  private SlotScene scene = primary(STREAMING, idle("c", 1));
  private SlotExpiry expiry = SlotExpiry.NONE;
  private Duration now = Duration.ofHours(5);

  @Test
  void anUnreachableMemberHasNoSlotFromItsTimeToLiveUntilItReturns() {
    assertThat(steps(30)).isEmpty();
    assertThat(steps(1)).containsExactly(new Drop("c"));
    scene.has(STREAMING);
    assertThat(steps(100)).isEmpty();
    assertThat(expiry.abandoned()).containsExactly(C);
    scene.hears(STUCK);
    assertThat(steps(1)).containsExactly(new Create("c", true));
    scene.has(STREAMING, idle("c", 1));
    assertThat(steps(29)).isEmpty();
  }

  @Test
  void aMemberThatConnectsButNeverStreamsGetsANewSlot() {
    scene.hears(STUCK);
    assertThat(steps(29)).isEmpty();
    scene.has(STREAMING, inUse("c", 1));
    assertThat(steps(1)).isEmpty();
    scene.has(STREAMING, idle("c", 1));
    assertThat(steps(10))
        .containsExactly(
            new Drop("c"), new Create("c", true), new Advance("c", megabytes(REPLAYED), false));
  }

  @Test
  void streamingResetsTheClockEvenIfTheAgentIsUnreachable() {
    assertThat(steps(29)).isEmpty();
    scene.has(STREAMING, inUse("c", 1));
    assertThat(steps(100)).isEmpty();
    scene.has(STREAMING, idle("c", 1));
    assertThat(steps(29)).isEmpty();
  }

  @Test
  void aCloneADelayReplayAndAPauseStopTheClock() {
    var clone = new Rebuilding(false, SlotScene.A, "", Rebuilding.Amount.UNKNOWN);
    scene.hears(notStreaming(Optional.empty(), Optional.of(clone), 1));
    assertThat(steps(100)).isEmpty();
    scene.hears(notStreaming(Optional.of(MemberStatus.WAITING), Optional.empty(), 1));
    assertThat(steps(100)).isEmpty();
    for (var replayed = 2; replayed < REPLAYED; replayed++) {
      scene.hears(notStreaming(Optional.empty(), Optional.empty(), replayed));
      assertThat(steps(1)).isEmpty();
    }
    scene.paused = true;
    assertThat(steps(100)).isEmpty();
    scene.paused = false;
    assertThat(steps(29)).isEmpty();
  }

  @Test
  void aSlotThatIsAboutToFillTheDiskIsDroppedAtOnceEvenInAPause() {
    scene.paused = true;
    scene.space = Optional.of(new WalSpace(20 << 20, 1 << 20));
    assertThat(steps(1)).isEmpty();
    scene.space = TIGHT;
    assertThat(steps(1)).containsExactly(new Drop("c"));
    scene.has(STREAMING);
    assertThat(steps(1)).isEmpty();
  }

  @Test
  void aStandbyProtectsItsOwnDisk() {
    scene = standby(idle("c", 1)).has(idle("b", REPLAYED), idle("c", 1));
    assertThat(steps(100)).isEmpty();
    scene.space = TIGHT;
    assertThat(steps(1))
        .containsExactly(
            new Drop("c"), new Create("c", false), new Advance("c", megabytes(REPLAYED), true));
  }

  @Test
  void anAwaitedSlotIsReplacedByOneThatConfirmsAndRetainsNothing() {
    scene.awaited = Set.of("c");
    assertThat(steps(31)).containsExactly(new Drop("c"), new Create("c", false));
    var empty = ReplicationSlot.physical("c", Optional.empty());
    scene.has(STREAMING, empty);
    assertThat(steps(100)).isEmpty();
    scene = standby(empty).has(idle("b", REPLAYED), idle("c", 1));
    assertThat(steps(1)).containsExactly(new Advance("c", megabytes(REPLAYED), true));
  }

  @Test
  void theSlotsOfUsersAreNeverDropped() {
    var ignored =
        new SlotSettings.Ignored(
            Optional.of("b"), Optional.empty(), Optional.empty(), Optional.empty());
    scene.settings =
        new SlotSettings(
            new TreeSet<>(Set.of("c", "archive")),
            new TreeMap<>(),
            List.of(ignored),
            true,
            SlotSettings.Copying.NONE);
    scene.has(
        idle("b", 1),
        idle("c", 1),
        idle("archive", 1),
        idle("foreign", 1),
        SlotScene.logical(1, 700, false, false));
    scene.space = TIGHT;
    assertThat(steps(100)).isEmpty();
    assertThat(expiry.abandoned()).isEmpty();
  }

  @Test
  void anActiveSlotIsReleasedOnlyIfItFillsTheDiskAndDoesNotAdvance() {
    scene.has(STREAMING, inUse("c", 1), inUse("foreign", 1));
    assertThat(steps(100)).isEmpty();
    scene.space = TIGHT;
    assertThat(steps(1)).isEmpty();
    var advanced = inUse("c", 2);
    scene.has(STREAMING, advanced, inUse("foreign", 1));
    assertThat(steps(1)).isEmpty();

    assertThat(steps(1))
        .containsExactly(new SlotPlan.Step.Disconnect("c", advanced.sender().orElseThrow()));
    scene.has(STREAMING, idle("c", 2));
    assertThat(steps(1)).containsExactly(new Drop("c"));
  }

  /** Plans once a minute. */
  private List<SlotPlan.Step> steps(int minutes) {
    var steps = new ArrayList<SlotPlan.Step>();
    for (var minute = 0; minute < minutes; minute++) {
      now = now.plusMinutes(1);
      expiry = expiry.next(scene.view(), now);
      steps.addAll(SlotPlan.of(scene.view(), expiry, Map.of(), now).steps());
    }
    return steps;
  }
}
