package dev.matriarch.protocol.slot;

import static dev.matriarch.protocol.slot.SlotScene.A;
import static dev.matriarch.protocol.slot.SlotScene.B;
import static dev.matriarch.protocol.slot.SlotScene.C;
import static dev.matriarch.protocol.slot.SlotScene.REPLAYED;
import static dev.matriarch.protocol.slot.SlotScene.logical;
import static dev.matriarch.protocol.slot.SlotScene.megabytes;
import static dev.matriarch.protocol.slot.SlotScene.primary;
import static dev.matriarch.protocol.slot.SlotScene.report;
import static dev.matriarch.protocol.slot.SlotScene.standby;
import static dev.matriarch.protocol.slot.SlotScene.status;
import static dev.matriarch.protocol.slot.SlotScene.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.settings.SlotSettings.Copying;
import dev.matriarch.protocol.slot.LogicalPlan.Step;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.SlotReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Logical slots that are kept because they have a consumer. */
class UnlistedSlotsTest {
  private static final ReplicationSlot PLAIN = logical(9, 700, false, false);
  private static final ReplicationSlot ADVANCED = logical(20, 700, false, false);
  private static final Set<String> CDC = Set.of("cdc");
  private static final Step DROP = new Step.Drop("cdc");
  private static final Step ADVANCE = new Step.Advance("cdc", "shop", megabytes(20));
  private static final Lsn END = megabytes(REPLAYED);

  @Test
  void aSlotIsInUseFromAnAdvanceOrAConnectionUntilItIsAbandoned() {
    var created = see(SlotUse.NONE, PLAIN, Duration.ZERO);
    assertThat(see(created, PLAIN, Duration.ofHours(1)).used()).isEmpty();
    var connected = variant("cdc", PLAIN.restartLsn(), Optional.of(7));
    assertThat(see(created, connected, Duration.ZERO).used()).isEqualTo(CDC);

    var used = see(created, ADVANCED, Duration.ZERO);
    assertThat(see(used, ADVANCED, Duration.ofDays(1)).used()).isEqualTo(CDC);
    assertThat(see(used, ADVANCED, Duration.ofDays(2)).used()).isEmpty();
    assertThat(used.next(List.of(), true, END, Duration.ZERO).used()).isEmpty();
    assertThat(used.next(List.of(), false, END, Duration.ZERO).used()).isEqualTo(CDC);
  }

  @Test
  void aSlotThatAdvancedBeforeItWasFirstSeenIsInUseUnlessItIsFarBehind() {
    var read = List.of(variant("cdc", Optional.of(megabytes(8)), Optional.empty()));
    assertThat(SlotUse.NONE.next(read, true, END, Duration.ZERO).used()).isEqualTo(CDC);
    assertThat(SlotUse.NONE.next(read, true, megabytes(999), Duration.ZERO).used()).isEmpty();
  }

  @Test
  void aUsedSlotIsCopiedWithFeedbackAndNeverCreated() {
    var scene = used(standby(PLAIN));
    assertThat(plan(scene, Set.of()).fetch()).isEqualTo(CDC);
    assertThat(plan(scene, Set.of()).isRestartRequested(scene.settings)).isFalse();
    assertThat(copying(scene)).isEqualTo(new Copying(false, true));
    assertThat(copying(used(primary(PLAIN)))).isEqualTo(new Copying(false, true));
    assertThat(plan(used(primary()), CDC).steps()).isEmpty();
  }

  @Test
  void otherSlotsCauseNeitherARestartNorFeedback() {
    var sync = variant("pg_16394_sync_16388_7312", PLAIN.restartLsn(), Optional.of(7));
    var neverPromoted = used(standby(PLAIN));
    neverPromoted.tags = new Tags(Map.of("nofailover", true));
    for (var scene :
        List.of(
            standby(PLAIN),
            used(standby(sync), sync.name()),
            used(standby(with(PLAIN, true, false))),
            used(standby(with(PLAIN, false, true))),
            used(standby(logical(9, 700, false, true))),
            ignoring(used(standby(PLAIN))),
            used(standby(PLAIN)).hears(patroni(C)),
            neverPromoted)) {
      assertThat(plan(scene, Set.of()).needsRestart()).isFalse();
      assertThat(copying(scene)).isEqualTo(Copying.NONE);
    }
  }

  @Test
  void aCopyOutlastsTheConsumersAbsenceAndGoesWithItsOriginal() {
    var idle = standby(ADVANCED).has(PLAIN);
    assertThat(plan(idle, CDC).steps()).containsExactly(ADVANCE);
    assertThat(copying(idle).byFile()).isTrue();
    assertThat(plan(standby().has(PLAIN), CDC).steps()).containsExactly(DROP);
  }

  @Test
  void feedbackStaysOnWhileTheLeaderReloadsAndReportsNoSlots() {
    var reloading = status(B, PgRole.PRIMARY, 1, Tags.NONE, Optional.empty());
    var on = new Copying(false, true);
    assertThat(SlotCopies.copying(standby().ledBy(reloading).has(PLAIN).view(), true, on))
        .isEqualTo(on);
    assertThat(SlotCopies.copying(standby().ledBy(patroni(B)).view(), true, on))
        .isEqualTo(Copying.NONE);
  }

  @Test
  void aCopyThatNothingWouldAdvanceIsDropped() {
    assertThat(plan(ignoring(standby(ADVANCED).has(PLAIN)), CDC).steps()).containsExactly(DROP);
    assertThat(plan(standby().ledBy(patroni(B)).has(PLAIN), CDC).steps()).containsExactly(DROP);
  }

  @Test
  void aCopyNeverFillsTheDiskAndThatOfAnAbandonedSlotGoesFirst() {
    var scene = standby(PLAIN).has(PLAIN);
    scene.space = Optional.of(new WalSpace(60 << 20, 1 << 20));
    assertThat(plan(scene, CDC).steps()).containsExactly(DROP);
    assertThat(plan(used(scene), CDC).steps()).isEmpty();
    scene.space = Optional.of(new WalSpace(9 << 20, 1 << 20));
    assertThat(plan(scene, CDC).steps()).containsExactly(DROP);
    assertThat(plan(scene.has(), Set.of()).fetch()).isEmpty();
  }

  @Test
  void aStandbyThatReplaysFromTheArchiveDropsItsCopyToo() {
    var scene = used(standby(PLAIN)).has(PLAIN);
    scene.streams = false;
    assertThat(plan(scene, CDC).steps()).isEmpty();
    scene.tags = new Tags(Map.of("nostream", true));
    assertThat(plan(scene, CDC).steps()).containsExactly(DROP);
    scene.tags = Tags.NONE;
    scene.space = Optional.of(new WalSpace(9 << 20, 1 << 20));
    assertThat(plan(scene, CDC).steps()).containsExactly(DROP);
    scene.leader = Optional.empty();
    assertThat(plan(scene, CDC).steps()).as("it may be a primary that is elected again").isEmpty();
  }

  @Test
  void theSlotOfADemotedPrimaryBecomesACopy() {
    var copies = plan(primary(PLAIN), Set.of()).copies();
    assertThat(plan(standby(ADVANCED).has(PLAIN), copies).steps()).containsExactly(ADVANCE);
    assertThat(plan(ignoring(primary(PLAIN)), Set.of()).copies()).isEmpty();
  }

  @Test
  void aStandbysOwnSlotOfTheSameNameIsLeftAlone() {
    var plan = plan(used(standby(ADVANCED)).has(PLAIN), Set.of());
    assertThat(plan.steps()).isEmpty();
    assertThat(plan.needsRestart()).isFalse();
    assertThat(plan.occupied()).isEqualTo(CDC);
  }

  @Test
  void aListThatMayHaveBeenCutDropsNoCopy() {
    var others =
        IntStream.range(0, SlotReport.SLOTS_MAX)
            .mapToObj(it -> SlotScene.idle("s" + it, 9))
            .toArray(ReplicationSlot[]::new);
    var scene = standby(others).has(PLAIN);
    assertThat(plan(scene, CDC).steps()).isEmpty();
    assertThat(SlotCopies.copying(scene.view(), true, new Copying(false, true)).byFile()).isTrue();
    assertThat(plan(scene.defines(true), CDC).steps()).isEmpty();
  }

  @Test
  void aStandbyThatCommitsNeedDoesNotRestartByItself() {
    var members = List.of(StatusBuilder.standby(C, 9).streaming().incarnation(1).build());
    assertThat(CopyRestarts.objection(A, members, Optional.empty())).isEmpty();
    assertThat(CopyRestarts.objection(A, members, sync(B, A, C))).isEmpty();
    assertThat(CopyRestarts.objection(A, members, sync(B, C))).isEmpty();
    assertThat(CopyRestarts.objection(A, members, sync(B, A))).isPresent();
    assertThat(CopyRestarts.objection(A, List.of(), sync(B, A, C))).isPresent();
    var pending = MemberStatus.builder(A).pendingRestart(true).build();
    assertThat(CopyRestarts.objection(A, List.of(pending), Optional.empty())).isPresent();
  }

  @Test
  void operatorsSeeWhetherItWouldSurvive() {
    assertThat(state(CDC, Set.of())).isEqualTo(SlotSummary.State.WAITING);
    assertThat(state(CDC, CDC)).isEqualTo(SlotSummary.State.READY);
    assertThat(state(Set.of(), CDC)).isEqualTo(SlotSummary.State.READY);
    assertThat(state(Set.of(), Set.of())).isEqualTo(SlotSummary.State.NOT_KEPT);
  }

  private static SlotSummary.State state(Set<String> used, Set<String> ready) {
    var leaders = Optional.of(new SlotReport(List.of(PLAIN), Set.of(), Optional.of(used)));
    var members =
        List.of(
            status(A, PgRole.PRIMARY, 1, Tags.NONE, leaders),
            status(B, PgRole.REPLICA, 1, Tags.NONE, report(ready, PLAIN)));
    var settings = primary().view().settings();
    return new SlotOverview(settings, Optional.of(A), Optional.empty(), members, Set.of(A, B))
        .slots()
        .getFirst()
        .state();
  }

  private static Optional<SyncSet> sync(NodeId... members) {
    var all = List.of(members).stream().map(it -> new Incarnation(it, 1)).toList();
    return Optional.of(new SyncSet(Set.copyOf(all), 2));
  }

  private static SlotUse see(SlotUse before, ReplicationSlot slot, Duration now) {
    return before.next(List.of(slot), true, END, now);
  }

  private static SlotScene used(SlotScene scene) {
    return used(scene, "cdc");
  }

  /** The leader reports no use, like an agent of an earlier version. */
  private static SlotScene used(SlotScene scene, String name) {
    scene.used = Set.of(name);
    return scene;
  }

  private static SlotScene ignoring(SlotScene scene) {
    var entry =
        new SlotSettings.Ignored(
            Optional.of("cdc"), Optional.empty(), Optional.empty(), Optional.empty());
    scene.settings =
        new SlotSettings(new TreeSet<>(), new TreeMap<>(), List.of(entry), true, Copying.NONE);
    return scene;
  }

  private static MemberStatus patroni(NodeId node) {
    return MemberStatus.builder(node).build();
  }

  private static ReplicationSlot variant(
      String name, Optional<Lsn> restartLsn, Optional<Integer> sender) {
    return new ReplicationSlot(
        name,
        sender.isPresent(),
        false,
        restartLsn,
        false,
        sender,
        true,
        PLAIN.catalogXmin(),
        false,
        PLAIN.decoding());
  }

  private static Copying copying(SlotScene scene) {
    return SlotCopies.copying(scene.view(), true, Copying.NONE);
  }

  private static LogicalPlan plan(SlotScene scene, Set<String> copies) {
    return LogicalPlan.of(scene.view(), copies);
  }
}
