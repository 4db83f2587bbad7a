package dev.matriarch.protocol.slot;

import static dev.matriarch.protocol.slot.SlotScene.B;
import static dev.matriarch.protocol.slot.SlotScene.C;
import static dev.matriarch.protocol.slot.SlotScene.REPLAYED;
import static dev.matriarch.protocol.slot.SlotScene.idle;
import static dev.matriarch.protocol.slot.SlotScene.inUse;
import static dev.matriarch.protocol.slot.SlotScene.logical;
import static dev.matriarch.protocol.slot.SlotScene.megabytes;
import static dev.matriarch.protocol.slot.SlotScene.physical;
import static dev.matriarch.protocol.slot.SlotScene.primary;
import static dev.matriarch.protocol.slot.SlotScene.report;
import static dev.matriarch.protocol.slot.SlotScene.standby;
import static dev.matriarch.protocol.slot.SlotScene.status;
import static dev.matriarch.protocol.slot.SlotScene.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotPlan.Step.Advance;
import dev.matriarch.protocol.slot.SlotPlan.Step.Create;
import dev.matriarch.protocol.slot.SlotPlan.Step.Drop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SlotPlanTest {
  private static final Duration TTL = Duration.ofMinutes(30);
  private static final Duration NOW = Duration.ofHours(5);
  private static final Tags CHILD_OF_A = new Tags(Map.of("replicatefrom", "a"));

  @Test
  void aPrimaryCreatesMissingSlotsAndRecreatesUselessOnes() {
    assertThat(steps(primary(idle("b", 1)))).containsExactly(new Create("c", true));
    var empty = ReplicationSlot.physical("c", Optional.empty());
    assertThat(steps(primary(with(idle("b", 1), false, true), empty)))
        .containsExactly(
            new Drop("b"), new Create("b", true), new Drop("c"), new Create("c", true));
  }

  @Test
  void onlyItsStandbySetsThePositionOfASlotThatLogicalConsumersWaitFor() {
    var scene =
        primary(idle("c", 1))
            .hears(status(B, PgRole.REPLICA, 1, Tags.NONE, report(Set.of(), inUse("c", 9))));
    scene.awaited = Set.of("b", "c");
    assertThat(steps(scene)).containsExactly(new Create("b", false));
    assertThat(steps(scene.has(ReplicationSlot.physical("b", Optional.empty()), idle("c", 1))))
        .isEmpty();

    scene.awaited = Set.of("b");
    assertThat(steps(scene)).containsExactly(new Advance("c", megabytes(9), false));
  }

  @Test
  void aStandbyFollowsTheLeadersSlotsUpToItsOwnReplay() {
    assertThat(steps(standby(inUse("a", 9), idle("c", 9))))
        .containsExactly(new Create("b", false), new Create("c", false));
    assertThat(steps(standby(idle("c", 9)).has(idle("b", 1), idle("c", 1))))
        .containsExactly(
            new Advance("b", megabytes(REPLAYED), true), new Advance("c", megabytes(9), true));
    assertThat(steps(standby(inUse("c", 99)).has(idle("b", REPLAYED), idle("c", 1))))
        .containsExactly(new Advance("c", megabytes(REPLAYED), true));
    assertThat(steps(standby(idle("c", 9)).has(idle("b", REPLAYED), idle("c", 20)))).isEmpty();
  }

  @Test
  void aStandbyThatDoesNotStreamOnlyAdvancesItsSlots() {
    var scene = standby(inUse("c", 9)).has(physical("c", 1, false, Optional.of(700L)));
    scene.streams = false;
    assertThat(steps(scene)).containsExactly(new Advance("c", megabytes(9), true));
  }

  @Test
  void aSpareSlotThatHoldsBackVacuumIsRecreated() {
    var scene =
        standby(inUse("c", 9)).has(idle("b", REPLAYED), physical("c", 9, false, Optional.of(700L)));
    assertThat(steps(scene)).containsExactly(new Drop("c"), new Create("c", false));
  }

  @Test
  void aStandbyDropsSlotsThatItCouldNotAdvanceOrWouldNeverServe() {
    var older = standby().ledBy(status(B, PgRole.PRIMARY, 1, Tags.NONE, Optional.empty()));
    assertThat(steps(older.has(idle("b", 1), idle("c", 1))))
        .containsExactly(new Drop("b"), new Drop("c"));
    assertThat(steps(standby().has(idle("b", REPLAYED), idle("c", 1))))
        .containsExactly(new Drop("c"));

    var never = standby(idle("c", 9)).has(idle("b", 1), idle("c", 1));
    never.tags = new Tags(Map.of("nofailover", true));
    assertThat(steps(never)).containsExactly(new Drop("b"), new Drop("c"));
  }

  @Test
  void withoutALeaderAStandbyChangesNothingAndASuccessorHasAllSlots() {
    var scene = standby(idle("c", 9)).has(idle("c", 1));
    scene.leader = Optional.empty();
    assertThat(steps(scene)).isEmpty();
    scene.place = SlotView.Place.SUCCESSOR;
    assertThat(steps(scene)).containsExactly(new Create("b", false));
  }

  @Test
  void aParentKeepsTheSlotOfItsChildAlsoWithoutALeaderAndBeforeItConnects() {
    var scene = standby(idle("c", 9));
    scene.tags = new Tags(Map.of("nofailover", true));
    scene.peers.put(C, new SlotView.Peer(false, CHILD_OF_A, Optional.empty()));
    assertThat(steps(scene)).containsExactly(new Create("c", false));
    assertThat(steps(scene.has(physical("c", 1, false, Optional.of(700L))))).isEmpty();
    scene.leader = Optional.empty();
    assertThat(steps(scene)).isEmpty();

    scene.ledBy(status(B, PgRole.PRIMARY, 1, Tags.NONE, report(Set.of(), inUse("c", 9))));
    assertThat(steps(scene.has(idle("c", 1))))
        .as("it streams from the leader")
        .containsExactly(new Advance("c", megabytes(9), true));
  }

  @Test
  void aWitnessOrAMemberThatDoesNotStreamHasNoSlotAnywhere() {
    var noStream = new Tags(Map.of("nostream", true, "replicatefrom", "a"));
    for (var peer :
        List.of(
            new SlotView.Peer(true, Tags.NONE, Optional.empty()),
            new SlotView.Peer(false, noStream, Optional.empty()))) {
      for (var scene : List.of(primary(), standby(idle("c", 1)))) {
        scene.has(idle("b", REPLAYED), idle("c", 1)).peers.put(C, peer);
        assertThat(SlotPlan.of(scene.view(), SlotExpiry.NONE, Map.of("c", NOW), NOW).steps())
            .containsExactly(new Drop("c"));
        assertThat(SlotNeeds.ofPrimary(scene.view())).containsExactly("b");
      }
    }
  }

  @Test
  void aPermanentSlotIsOnThePrimaryAndOnStandbys() {
    var settings =
        new SlotSettings(
            new TreeSet<>(Set.of("a", "backup")),
            new TreeMap<>(),
            List.of(),
            true,
            SlotSettings.Copying.NONE);
    for (var scene : List.of(primary(), standby(idle("backup", 1), idle("c", 1)))) {
      scene.has(idle("b", REPLAYED), idle("c", 1)).settings = settings;
      assertThat(steps(scene)).singleElement().extracting(SlotPlan.Step::name).isEqualTo("backup");
    }
  }

  @Test
  void theSlotOfAFormerMemberOutlivesItForItsTimeToLive() {
    for (var scene : List.of(primary(), standby(idle("c", 1)))) {
      var view = scene.has(idle("b", REPLAYED), idle("c", 1), idle("gone", 1)).view();
      var young =
          SlotPlan.of(
              view,
              SlotExpiry.NONE,
              Map.of("gone", NOW.minus(TTL).plusNanos(1), "dropped", NOW),
              NOW);
      assertThat(young.steps()).isEmpty();
      assertThat(young.lastWanted()).containsOnlyKeys("b", "c", "gone").containsEntry("c", NOW);
      assertThat(SlotPlan.of(view, SlotExpiry.NONE, Map.of("gone", NOW.minus(TTL)), NOW).steps())
          .containsExactly(new Drop("gone"));
    }
  }

  @Test
  void aLogicalOrTemporarySlotWithAWantedNameIsReportedAndNeverRemembered() {
    var scene =
        primary(with(idle("b", 1), true, false), idle("c", 1), logical(1, 700, false, false));
    scene.peers.put(new NodeId("cdc"), new SlotView.Peer(false, Tags.NONE, Optional.empty()));
    var plan = SlotPlan.of(scene.view(), SlotExpiry.NONE, Map.of(), NOW);
    assertThat(plan.steps()).isEmpty();
    assertThat(plan.problems()).hasSize(2).allMatch(it -> it.contains("Drop or rename"));
    assertThat(plan.lastWanted()).doesNotContainKey("cdc");
  }

  @Test
  void noActiveTemporaryForeignOrIgnoredSlotIsDroppedAndNoneInAPause() {
    var ignored =
        new SlotSettings.Ignored(
            Optional.empty(), Optional.of(true), Optional.empty(), Optional.empty());
    var dropped = 0;
    for (var place : SlotView.Place.values()) {
      for (var name : List.of("c", "former", "foreign")) {
        for (var bits = 0; bits < 64; bits++) {
          var xmin = (bits & 16) == 0 ? Optional.<Long>empty() : Optional.of(700L);
          var scene =
              standby()
                  .has(
                      with(
                          physical(name, 1, (bits & 1) != 0, xmin),
                          (bits & 2) != 0,
                          (bits & 32) != 0));
          scene.place = place;
          scene.paused = (bits & 4) != 0;
          scene.settings =
              new SlotSettings(
                  new TreeSet<>(),
                  new TreeMap<>(),
                  (bits & 8) != 0 ? List.of(ignored) : List.of(),
                  true,
                  SlotSettings.Copying.NONE);
          if (SlotPlan.of(scene.view(), SlotExpiry.NONE, Map.of("former", Duration.ZERO), NOW)
              .steps()
              .contains(new Drop(name))) {
            dropped++;
            assertThat(bits & 15).isZero();
            assertThat(name).isNotEqualTo("foreign");
            assertThat(place).isNotEqualTo(SlotView.Place.PROMOTED_NOW);
          }
        }
      }
    }
    assertThat(dropped).isPositive();
  }

  @Test
  void aCopyThatACutReportDoesNotListIsKeptWhileTheDiskHasRoom() {
    var scene = SlotScene.standbyOfCrowdedLeader().has(idle("archive", 1));
    scene.settings =
        new SlotSettings(
            new TreeSet<>(Set.of("archive")),
            new TreeMap<>(),
            List.of(),
            true,
            SlotSettings.Copying.NONE);
    assertThat(steps(scene)).doesNotContain(new Drop("archive"));
    scene.space = Optional.of(new WalSpace(1 << 20, 1 << 20));
    assertThat(steps(scene)).contains(new Drop("archive"));
  }

  @Test
  void aCopyWithNothingToFollowIsAdvancedBeforeItExpires() {
    var scene = standby(inUse("c", 9)).has(idle("b", 50), idle("c", 9));
    assertThat(steps(scene)).isEmpty();
    scene.has(
        idle("b", 50), SlotScene.expiring(idle("c", 9)), SlotScene.expiring(idle("foreign", 9)));
    assertThat(steps(scene)).containsExactly(new Advance("c", megabytes(9), true));
    assertThat(steps(primary(idle("b", 9), SlotScene.expiring(idle("c", 9))))).isEmpty();
  }

  private static List<SlotPlan.Step> steps(SlotScene scene) {
    return SlotPlan.of(scene.view(), SlotExpiry.NONE, Map.of(), NOW).steps();
  }
}
