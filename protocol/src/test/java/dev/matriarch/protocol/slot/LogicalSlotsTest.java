package dev.matriarch.protocol.slot;

import static dev.matriarch.protocol.slot.SlotScene.A;
import static dev.matriarch.protocol.slot.SlotScene.B;
import static dev.matriarch.protocol.slot.SlotScene.C;
import static dev.matriarch.protocol.slot.SlotScene.REPLAYED;
import static dev.matriarch.protocol.slot.SlotScene.holder;
import static dev.matriarch.protocol.slot.SlotScene.logical;
import static dev.matriarch.protocol.slot.SlotScene.megabytes;
import static dev.matriarch.protocol.slot.SlotScene.physical;
import static dev.matriarch.protocol.slot.SlotScene.primary;
import static dev.matriarch.protocol.slot.SlotScene.report;
import static dev.matriarch.protocol.slot.SlotScene.standby;
import static dev.matriarch.protocol.slot.SlotScene.status;
import static dev.matriarch.protocol.slot.SlotScene.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.settings.SlotSettings.Copying;
import dev.matriarch.protocol.slot.LogicalPlan.Step;
import dev.matriarch.protocol.sync.StandbyNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class LogicalSlotsTest {
  private static final ReplicationSlot FAILOVER = logical(9, 700, true, false);
  private static final ReplicationSlot SYNCED = logical(9, 700, true, true);
  private static final ReplicationSlot PLAIN = logical(9, 700, false, false);
  private static final Step DROP = new Step.Drop("cdc");

  @Test
  void aPermanentSlotIsCreatedOnceAndNeverDroppedOnThePrimary() {
    assertThat(plan(primary().defines(false)).steps())
        .containsExactly(new Step.Create("cdc", "shop", "pgoutput"));
    assertThat(plan(primary().defines(true)).steps()).isEmpty();
    assertThat(LogicalPlan.of(primary(with(PLAIN, false, true)).view(), Set.of("cdc")).steps())
        .isEmpty();
  }

  @Test
  void thePrimaryLogsSnapshotsOnlyWhileANewCopyWaitsForAConsumer() {
    var consumed =
        new ReplicationSlot(
            "cdc",
            true,
            false,
            FAILOVER.restartLsn(),
            false,
            Optional.of(7),
            true,
            FAILOVER.catalogXmin(),
            false,
            FAILOVER.decoding());
    var waiting =
        status(B, PgRole.REPLICA, 1, Tags.NONE, report(Set.of(), with(SYNCED, true, false)));
    var ready = status(B, PgRole.REPLICA, 1, Tags.NONE, report(Set.of("cdc"), SYNCED));

    assertThat(plan(primary(consumed).hears(waiting)).steps())
        .containsExactly(new Step.LogSnapshot("cdc"));
    assertThat(plan(primary(consumed).hears(ready)).steps()).isEmpty();
    assertThat(plan(primary(FAILOVER).hears(waiting)).steps()).isEmpty();
  }

  @Test
  void aSlotCountsAsCreatedOnceALeaderHadItOrMayHaveHadIt() {
    assertThat(CreatedSlots.seen(standby().defines(false).view(), Set.of())).isEmpty();
    assertThat(CreatedSlots.seen(standby(PLAIN).defines(false).view(), Set.of()))
        .containsExactly("cdc");
    var patroni = standby().ledBy(status(B, PgRole.PRIMARY, 1, Tags.NONE, Optional.empty()));
    assertThat(CreatedSlots.seen(patroni.defines(false).view(), Set.of())).containsExactly("cdc");
    assertThat(CreatedSlots.seen(primary().defines(false).view(), Set.of("cdc", "removed")))
        .containsExactly("cdc");
  }

  @Test
  void aFormerPrimaryDropsItsFailoverSlotOnlyOnceItStreamsFromAnotherLeader() {
    var scene = standby(SYNCED).has(FAILOVER);
    assertThat(plan(scene).steps()).containsExactly(DROP);
    scene.paused = true;
    assertThat(plan(scene).steps()).isEmpty();
    scene.paused = false;
    scene.streams = false;
    assertThat(plan(scene).steps()).isEmpty();
    assertThat(plan(standby(FAILOVER).has(SYNCED)).steps()).isEmpty();
  }

  @Test
  void permanentSlotsWithoutFailoverAreCopiedAsFilesAndOnlyToDirectStandbys() {
    assertThat(plan(standby(PLAIN).defines(true)).fetch()).containsExactly("cdc");
    assertThat(plan(standby(PLAIN)).needsRestart()).isFalse();
    assertThat(plan(standby(FAILOVER).defines(true)).needsRestart()).isFalse();
    for (var tags :
        List.of(
            Map.<String, Object>of("replicatefrom", "c"),
            Map.<String, Object>of("nostream", true))) {
      var child = standby(PLAIN).defines(true);
      child.tags = new Tags(tags);
      assertThat(plan(child).needsRestart()).isFalse();
      assertThat(SlotCopies.copying(child.view(), true, new Copying(true, true)))
          .isEqualTo(Copying.NONE);
      assertThat(plan(child.has(PLAIN)).steps()).containsExactly(DROP);
      assertThat(plan(child.has(SYNCED)).discard()).containsExactly("cdc");
    }
  }

  @Test
  void aFileCopyFollowsItsOriginalAndIsDroppedWhenInvalidOrObsolete() {
    var ahead = standby(logical(99, 800, false, false)).defines(true);
    assertThat(plan(ahead.has(PLAIN)).steps())
        .containsExactly(new Step.Advance("cdc", "shop", megabytes(REPLAYED)));
    assertThat(plan(standby(PLAIN).defines(true).has(PLAIN)).steps()).isEmpty();
    assertThat(plan(ahead.has(with(PLAIN, false, true))).steps()).containsExactly(DROP);

    var undefined = standby().has(PLAIN);
    assertThat(LogicalPlan.of(undefined.view(), Set.of("cdc")).steps()).containsExactly(DROP);
    assertThat(plan(undefined).steps()).as("not the agent's copy").isEmpty();
  }

  @Test
  void aFileCopyIsNotReadyAndIsDroppedOnceItsOriginalHasOtherAttributes() {
    var end = megabytes(REPLAYED);
    var feedback = physical("a", 9, true, PLAIN.catalogXmin());
    var proven = SlotCopies.NONE.next(standby(PLAIN, feedback).defines(true).has(PLAIN).view());
    var twoPhase = logical(9, 700, false, false, Optional.of(true));
    var changed = standby(twoPhase, feedback).defines(true).has(PLAIN);
    assertThat(proven.ready(List.of(PLAIN), end)).containsExactly("cdc");
    assertThat(proven.next(changed.view()).ready(List.of(PLAIN), end)).isEmpty();
    assertThat(plan(changed).steps()).containsExactly(DROP);
    assertThat(plan(changed.has(twoPhase)).steps()).isEmpty();

    var ofVersion13 = logical(9, 700, false, false, Optional.empty());
    assertThat(plan(standby(ofVersion13).defines(true).has(twoPhase)).steps()).isEmpty();
  }

  @Test
  void aSynchronizedCopyIsReadyUnlessTemporaryOrInvalid() {
    var end = megabytes(REPLAYED);
    assertThat(SlotCopies.NONE.ready(List.of(SYNCED), end)).containsExactly("cdc");
    assertThat(
            SlotCopies.NONE.ready(
                List.of(with(SYNCED, true, false), with(SYNCED, false, true), FAILOVER, PLAIN),
                end))
        .isEmpty();
  }

  @Test
  void aFileCopyIsReadyOnceItHasPassedWhatItsFeedbackDidNotProtect() {
    var end = megabytes(REPLAYED);
    var original = logical(20, 5, false, false);
    var beforeWraparound = logical(9, 0xFFFF_FFF0L, false, false);
    var silent = standby(original, physical("a", 9, true, Optional.empty())).defines(true);
    assertThat(SlotCopies.NONE.next(silent.has(original).view()).ready(List.of(original), end))
        .isEmpty();

    var heard =
        standby(original, physical("a", 9, true, beforeWraparound.catalogXmin())).defines(true);
    var copies = SlotCopies.NONE.next(heard.has(beforeWraparound).view());
    assertThat(copies.ready(List.of(beforeWraparound), end)).isEmpty();
    assertThat(copies.ready(List.of(original), end)).containsExactly("cdc");
    assertThat(copies.ready(List.of(original), megabytes(19))).as("ahead of the replay").isEmpty();

    heard.leader = Optional.empty();
    assertThat(copies.next(heard.view())).isEqualTo(copies);
    heard.ledBy(status(C, PgRole.PRIMARY, 2, Tags.NONE, report(Set.of(), original)));
    assertThat(copies.next(heard.view()).ready(List.of(original), end))
        .as("under a new leader")
        .isEmpty();
  }

  @Test
  void synchronizationStaysOnWithoutALeaderAndWhileACopyRemains() {
    var on = new Copying(true, false);
    assertThat(SlotCopies.copying(standby(FAILOVER).view(), true, Copying.NONE)).isEqualTo(on);
    assertThat(SlotCopies.copying(standby().has(SYNCED).view(), true, Copying.NONE)).isEqualTo(on);
    var scene = standby();
    assertThat(SlotCopies.copying(scene.view(), true, on)).isEqualTo(Copying.NONE);
    scene.leader = Optional.empty();
    assertThat(SlotCopies.copying(scene.view(), true, on)).isEqualTo(on);
  }

  @Test
  void consumersWaitForAllNamedStandbys() {
    var names = new StandbyNames(false, 1, List.of("db-2_00000000000000ff", "Db.3"));
    assertThat(AwaitedSlots.of(names)).containsExactly("db_2", "db_3");
    assertThat(AwaitedSlots.of(StandbyNames.NONE)).isEmpty();
    assertThat(AwaitedSlots.of(new StandbyNames(false, 2, List.of("a"))))
        .containsExactly(AwaitedSlots.PLACEHOLDER);
    assertThat(AwaitedSlots.of(StandbyNames.HOLD)).containsExactly(AwaitedSlots.PLACEHOLDER);
  }

  @Test
  void standbysRestartInTheOrderOfTheirNamesAndRarely() {
    var members = List.of(holder(A), holder(C));
    assertThat(CopyRestarts.isDue(A, members, Duration.ZERO, Optional.empty())).isTrue();
    assertThat(CopyRestarts.isDue(C, members, Duration.ZERO, Optional.empty())).isFalse();
    assertThat(CopyRestarts.isDue(C, members, Duration.ofSeconds(5), Optional.empty())).isTrue();
    assertThat(
            CopyRestarts.isDue(A, members, Duration.ofHours(1), Optional.of(Duration.ofMinutes(9))))
        .isFalse();
  }

  @Test
  void aRestartWaitsForTheSlotsThatAreStillToComeButNotForEver() {
    var one =
        new LogicalPlan(
            List.of(),
            new TreeSet<>(Set.of("x")),
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeSet<>());
    var other = plan(standby(PLAIN).defines(false));
    var settled = standby(PLAIN).defines(false).view();
    var need = CopyRestarts.Need.next(Optional.empty(), one, settled, Duration.ZERO);
    assertThat(need.orElseThrow().waited(Duration.ofSeconds(4))).isNegative();
    need = CopyRestarts.Need.next(need, other, settled, Duration.ofSeconds(4));
    need = CopyRestarts.Need.next(need, one, settled, Duration.ofSeconds(6));
    assertThat(need.orElseThrow().waited(Duration.ofSeconds(9))).isZero();

    var creating = standby().defines(false).view();
    need = CopyRestarts.Need.next(need, one, creating, Duration.ofMinutes(1));
    assertThat(need.orElseThrow().waited(Duration.ofSeconds(64))).isNegative();
    need = CopyRestarts.Need.next(need, one, creating, Duration.ofMinutes(2));
    assertThat(need.orElseThrow().waited(Duration.ofMinutes(2))).isZero();
    assertThat(CopyRestarts.Need.next(need, plan(standby()), creating, Duration.ofHours(1)))
        .isEmpty();
  }

  @Test
  void aCopyThatACutReportDoesNotListIsKeptWhileTheDiskHasRoom() {
    var scene = SlotScene.standbyOfCrowdedLeader().defines(false).has(PLAIN);
    assertThat(plan(scene).steps()).isEmpty();
    assertThat(CreatedSlots.seen(scene.view(), Set.of())).containsExactly("cdc");
    scene.space = Optional.of(new WalSpace(1 << 20, 1 << 20));
    assertThat(plan(scene).steps()).containsExactly(DROP);
  }

  @Test
  void aFileCopyWithNothingToFollowIsAdvancedBeforeItExpires() {
    var scene = standby(PLAIN).defines(true).has(SlotScene.expiring(PLAIN));
    var inPlace = new Step.Advance("cdc", "shop", megabytes(9));
    assertThat(plan(scene).steps()).containsExactly(inPlace);
    scene.leader = Optional.empty();
    assertThat(plan(scene).steps()).as("the original may be gone").isEmpty();
    assertThat(plan(primary(SlotScene.expiring(PLAIN)).defines(true)).steps()).isEmpty();
    assertThat(plan(standby(PLAIN).has(SlotScene.expiring(PLAIN))).steps())
        .as("not the agent's copy")
        .isEmpty();
    assertThat(
            plan(standby(with(PLAIN, false, true)).defines(true).has(SlotScene.expiring(PLAIN)))
                .steps())
        .containsExactly(DROP);
  }

  @Test
  void anIgnoredSlotGivesWayOnlyToAFailoverSlotOfTheLeader() {
    assertThat(plan(ignoringLogical(standby(SYNCED).has(FAILOVER))).steps()).containsExactly(DROP);
    assertThat(plan(ignoringLogical(standby().has(FAILOVER))).steps()).isEmpty();
    for (var worse : List.of(with(SYNCED, false, true), logical(8, 700, true, true))) {
      assertThat(plan(ignoringLogical(standby(worse).has(FAILOVER))).steps()).isEmpty();
    }
    assertThat(plan(ignoringLogical(standby(PLAIN).has(FAILOVER))).steps()).isEmpty();
    assertThat(plan(ignoringLogical(standby(FAILOVER).has(PLAIN))).steps()).isEmpty();
  }

  private static SlotScene ignoringLogical(SlotScene scene) {
    var ignored =
        new SlotSettings.Ignored(
            Optional.empty(), Optional.of(false), Optional.empty(), Optional.empty());
    scene.settings =
        new SlotSettings(new TreeSet<>(), new TreeMap<>(), List.of(ignored), true, Copying.NONE);
    return scene;
  }

  @Test
  void aStandbyWithMoreSlotsIsPreferredAsSuccessor() {
    assertThat(
            Ranking.forSwitchover(Optional.empty())
                .best(
                    A,
                    List.of(holder(B, "x"), holder(C, "x", "y")),
                    _ -> true,
                    Ranking.BY_REPORTED_POSITION))
        .contains(C);
    assertThat(
            Ranking.forSwitchover(Optional.empty())
                .best(
                    A,
                    List.of(holder(B, "z"), holder(C, "x", "y")),
                    _ -> true,
                    Ranking.BY_REPORTED_POSITION))
        .contains(B);
  }

  @Test
  void operatorsSeeWhetherASlotWouldSurvive() {
    assertThat(overview(true, Set.of("cdc"), FAILOVER).state()).isEqualTo(SlotSummary.State.READY);
    assertThat(overview(true, Set.of(), FAILOVER))
        .extracting(SlotSummary::state, SlotSummary::reason, SlotSummary::retainedBytes)
        .containsExactly(
            SlotSummary.State.WAITING, "no usable copy on b", Map.of(A, 41L << 20, B, 41L << 20));
    assertThat(overview(false, Set.of(), PLAIN).state()).isEqualTo(SlotSummary.State.NOT_KEPT);
    assertThat(overview(true, Set.of()).state()).isEqualTo(SlotSummary.State.LOST);
    assertThat(overview(false, Set.of(), with(FAILOVER, false, true)).state())
        .isEqualTo(SlotSummary.State.LOST);
  }

  @Test
  void aSlotThatIsBeingCreatedWaitsForTransactionsAndNotForCopies() {
    var decoding =
        new ReplicationSlot.Decoding(
            "shop", "pgoutput", false, false, Optional.empty(), Optional.empty());
    var unfinished =
        new ReplicationSlot(
            "cdc",
            true,
            false,
            PLAIN.restartLsn(),
            false,
            Optional.empty(),
            true,
            PLAIN.catalogXmin(),
            false,
            Optional.of(decoding));

    var summary = overview(true, Set.of(), unfinished);

    assertThat(summary.state()).isEqualTo(SlotSummary.State.WAITING);
    assertThat(summary.reason()).contains("pg_prepared_xacts");
  }

  private static SlotSummary overview(
      boolean defined, Set<String> ready, ReplicationSlot... ofLeader) {
    var members =
        List.of(
            status(A, PgRole.PRIMARY, 1, Tags.NONE, report(Set.of(), ofLeader)),
            status(B, PgRole.REPLICA, 1, Tags.NONE, report(ready, SYNCED)),
            status(C, PgRole.REPLICA, 1, new Tags(Map.of("nofailover", true)), report(Set.of())));
    var scene = defined ? primary().defines(true) : primary();
    return new SlotOverview(
            scene.view().settings(), Optional.of(A), Optional.empty(), members, Set.of(A, B, C))
        .slots()
        .getFirst();
  }

  @Test
  void aSlotHasVanishedOnlyIfItWasCreatedAndThePrimaryAndAllOthersLackIt() {
    assertThat(vanished(true, PgRole.PRIMARY)).containsExactly("cdc");
    assertThat(vanished(false, PgRole.PRIMARY)).isEmpty();
    assertThat(vanished(true, PgRole.REPLICA)).isEmpty();
    assertThat(vanished(true, PgRole.PRIMARY, SYNCED)).isEmpty();
  }

  private static List<String> vanished(
      boolean created, PgRole ofLeader, ReplicationSlot... ofStandby) {
    var members =
        List.of(
            status(A, ofLeader, 1, Tags.NONE, report(Set.of())),
            status(B, PgRole.REPLICA, 1, Tags.NONE, report(Set.of(), ofStandby)));
    var settings = primary().defines(created).view().settings();
    return new SlotOverview(settings, Optional.of(A), Optional.empty(), members, Set.of(A, B))
        .vanished();
  }

  private static LogicalPlan plan(SlotScene scene) {
    return LogicalPlan.of(scene.view(), Set.of());
  }
}
