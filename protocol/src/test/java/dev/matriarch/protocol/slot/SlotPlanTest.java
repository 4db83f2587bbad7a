package dev.matriarch.protocol.slot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.slot.SlotPlan.Member;
import dev.matriarch.protocol.slot.SlotPlan.Place;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SlotPlanTest {
  private static final Duration TTL = Duration.ofMinutes(30);
  private static final Duration NOW = Duration.ofHours(5);
  private static final Optional<Lsn> SOME = Optional.of(new Lsn(7));

  @Test
  void missingSlotIsCreatedAndAGoodOneIsKept() {
    var plan = plan(List.of("a", "b"), List.of(physical("a")), Map.of(), Place.PRIMARY);
    assertThat(plan.create()).containsExactly("b");
    assertThat(plan.recreate()).isEmpty();
    assertThat(plan.drop()).isEmpty();
    assertThat(plan.lastWanted()).containsEntry("a", NOW).containsEntry("b", NOW);
  }

  @Test
  void aStandbyThatIsAboutToLeadHasTheSlotsAlready() {
    assertThat(plan(List.of("a"), List.of(), Map.of(), Place.SUCCESSOR).create())
        .containsExactly("a");
    assertThat(plan(List.of("a"), List.of(), Map.of(), Place.STANDBY).create()).isEmpty();
  }

  @Test
  void aSlotOfTheSettingsIsKeptOnThePrimaryOnlyWhetherMembersUseSlotsOrNot() {
    var others = new TreeMap<>(Map.of("a", Member.WITH_POSTGRES, "backup", Member.OUTSIDER));
    assertThat(plan(others, false, List.of(), Map.of()).create()).containsExactly("backup");
    var onStandby =
        new SlotPlan.View(
            others, Place.STANDBY, true, TTL, List.of(physical("backup")), Map.of(), NOW);
    assertThat(SlotPlan.of(onStandby).drop()).containsExactly("backup");
    var inUse = new ReplicationSlot("backup", true, true, false, SOME, false);
    var used = new SlotPlan.View(others, Place.STANDBY, true, TTL, List.of(inUse), Map.of(), NOW);
    assertThat(SlotPlan.of(used).isEmpty()).isTrue();
  }

  @Test
  void lostSlotIsMadeAnew() {
    var lost = new ReplicationSlot("a", true, false, false, SOME, true);
    assertThat(plan(List.of("a"), List.of(lost), Map.of(), Place.PRIMARY).recreate())
        .containsExactly("a");
  }

  @Test
  void slotThatKeepsNoLogIsMadeAnew() {
    var empty = new ReplicationSlot("a", true, false, false, Optional.empty(), false);
    assertThat(plan(List.of("a"), List.of(empty), Map.of(), Place.PRIMARY).recreate())
        .containsExactly("a");
  }

  @Test
  void slotOfAMemberThatIsGoneOutlivesItForItsTimeToLive() {
    var existing = List.of(physical("gone"));
    var young =
        plan(List.of(), existing, Map.of("gone", NOW.minus(TTL).plusNanos(1)), Place.PRIMARY);
    assertThat(young.isEmpty()).isTrue();
    assertThat(young.lastWanted()).containsKey("gone");
    assertThat(plan(List.of(), existing, Map.of("gone", NOW.minus(TTL)), Place.PRIMARY).drop())
        .containsExactly("gone");
  }

  @Test
  void memberThatComesBackGetsItsTimeAnew() {
    var back =
        plan(List.of("a"), List.of(physical("a")), Map.of("a", Duration.ZERO), Place.PRIMARY);
    assertThat(back.isEmpty()).isTrue();
    assertThat(back.lastWanted()).containsEntry("a", NOW);
  }

  @Test
  void formerMemberIsRememberedAsLongAsItsSlotIsThere() {
    for (var place : List.of(Place.PRIMARY, Place.STANDBY)) {
      var before = Map.of("former", NOW);
      assertThat(plan(List.of("a"), List.of(physical("former")), before, place).lastWanted())
          .containsOnlyKeys("a", "former");
      assertThat(plan(List.of("a"), List.of(), before, place).lastWanted()).containsOnlyKeys("a");
    }
  }

  @Test
  void logicalOrTemporarySlotWithAMembersNameIsReportedAndLeftAlone() {
    var logical = new ReplicationSlot("a", false, false, false, SOME, false);
    var temporary = new ReplicationSlot("b", true, true, true, SOME, false);
    var plan = plan(List.of("a", "b"), List.of(logical, temporary), Map.of(), Place.PRIMARY);
    assertThat(plan.isEmpty()).isTrue();
    assertThat(plan.problems()).hasSize(2).allMatch(text -> text.contains("Drop or rename"));
  }

  @Test
  void witnessHasNoSlotAlsoWhereOneWasMadeBeforeItWasHeard() {
    var others = new TreeMap<>(Map.of("a", Member.WITH_POSTGRES, "w", Member.UNHEARD));
    assertThat(SlotPlan.ofPrimary(others, true)).containsExactly("a", "w");
    var before = plan(others, true, List.of(physical("a")), Map.of());
    assertThat(before.create()).containsExactly("w");

    others.put("w", Member.WITNESS);
    assertThat(SlotPlan.ofPrimary(others, true)).containsExactly("a");
    var existing = List.of(physical("a"), physical("w"));
    for (var useSlots : List.of(true, false)) {
      var heard = plan(others, useSlots, existing, before.lastWanted());
      assertThat(heard.create()).isEmpty();
      assertThat(heard.drop()).containsExactly("w");
    }
  }

  @Test
  void standbyKeepsNoSlotOfAMember() {
    var existing = List.of(physical("a"), physical("former"), physical("foreign"));
    var plan = plan(List.of("a", "b"), existing, Map.of("former", NOW), Place.STANDBY);
    assertThat(plan.create()).isEmpty();
    assertThat(plan.drop()).containsExactly("a", "former");
  }

  @Test
  void slotsThatAreNotToBeUsedGoAtOnceUnlessTheyWereWantedLately() {
    var others = new TreeMap<>(Map.of("a", Member.WITH_POSTGRES, "b", Member.UNHEARD));
    var existing = List.of(physical("a"), physical("b"));
    assertThat(SlotPlan.ofPrimary(others, false)).isEmpty();
    var plan = plan(others, false, existing, Map.of("a", NOW.minus(TTL).plusNanos(1)));
    assertThat(plan.create()).isEmpty();
    assertThat(plan.drop()).containsExactly("b");
  }

  @Test
  void noSlotInUseTemporaryLogicalOrForeignIsEverDropped() {
    var dropped = 0;
    for (var slot : everySlot()) {
      for (var known : List.of(true, false)) {
        for (var wanted : List.of(true, false)) {
          var memory = known ? Map.of(slot.name(), Duration.ZERO) : Map.<String, Duration>of();
          var names = wanted ? List.of(slot.name()) : List.<String>of();
          for (var place : Place.values()) {
            var serves = place == Place.PRIMARY || place == Place.SUCCESSOR;
            var plan = plan(names, List.of(slot), memory, place);
            var gone = !plan.drop().isEmpty() || !plan.recreate().isEmpty();
            dropped += gone ? 1 : 0;
            assertThat(plan.create()).isEmpty();
            assertThat(!serves && !plan.recreate().isEmpty()).isFalse();
            assertThat(gone && (slot.active() || slot.temporary() || !slot.physical())).isFalse();
            assertThat(gone && !known && !wanted).isFalse();
            assertThat(place == Place.PROMOTED_NOW && gone).isFalse();
            assertThat(wanted && serves && !plan.drop().isEmpty()).isFalse();
          }
        }
      }
    }
    assertThat(dropped).isPositive();
  }

  private static List<ReplicationSlot> everySlot() {
    var all = new ArrayList<ReplicationSlot>();
    for (var bits = 0; bits < 32; bits++) {
      all.add(
          new ReplicationSlot(
              "s",
              (bits & 1) != 0,
              (bits & 2) != 0,
              (bits & 4) != 0,
              (bits & 8) != 0 ? SOME : Optional.empty(),
              (bits & 16) != 0));
    }
    return all;
  }

  private static ReplicationSlot physical(String name) {
    return new ReplicationSlot(name, true, false, false, SOME, false);
  }

  private static SlotPlan plan(
      List<String> members,
      List<ReplicationSlot> existing,
      Map<String, Duration> lastWanted,
      Place place) {
    var others = new TreeMap<String, Member>();
    members.forEach(it -> others.put(it, Member.WITH_POSTGRES));
    return SlotPlan.of(new SlotPlan.View(others, place, true, TTL, existing, lastWanted, NOW));
  }

  /** Of a primary. */
  private static SlotPlan plan(
      SortedMap<String, Member> others,
      boolean useSlots,
      List<ReplicationSlot> existing,
      Map<String, Duration> lastWanted) {
    return SlotPlan.of(
        new SlotPlan.View(others, Place.PRIMARY, useSlots, TTL, existing, lastWanted, NOW));
  }
}
