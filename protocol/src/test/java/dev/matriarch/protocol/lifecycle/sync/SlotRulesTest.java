package dev.matriarch.protocol.lifecycle.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.InstanceStatus.UpstreamSetting;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotScene;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.SlotReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SlotRulesTest {
  @Test
  void theSlotOfAProposedStandbyIsAwaited() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    assertThat(StandbyProvisions.slotView(primary.state).awaited()).isEmpty();

    var set =
        new SyncSet(Set.of(new Incarnation(DrivenNode.A, 1), new Incarnation(DrivenNode.B, 2)), 2);
    var ballot = ((LeaseView.Mine) primary.state.lease()).ballot();
    var turn = primary.turn();
    turn.sync =
        turn.sync.proposing(
            Optional.of(
                new SyncProgress.Proposal(ballot, true, Optional.of(set), Optional.empty())));

    assertThat(StandbyProvisions.slotView(turn.node()).awaited()).contains("b");
  }

  @Test
  void anUnlistedSlotIsKeptOnceItHasAdvancedAndIsNotCutFromTheReport() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    seeAmongMany(primary, SlotScene.logical(9, 700, false, false));
    assertThat(SlotRules.keptLogical(primary.state)).isEmpty();

    seeAmongMany(primary, SlotScene.logical(10, 700, false, false));
    assertThat(SlotRules.keptLogical(primary.state)).containsExactly("cdc");
    assertThat(SlotRules.report(primary.state).orElseThrow().find("cdc")).isPresent();
  }

  @Test
  void theListingAfterTheCheckpointShowsAUseThatNoObservationHasSeen() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    seeAmongMany(primary, SlotScene.logical(9, 700, false, false));
    primary.take(
        new NodeInput.SlotsListed(primary.now, List.of(SlotScene.logical(10, 700, false, false))));
    assertThat(SlotRules.keptLogical(primary.state)).containsExactly("cdc");
  }

  @Test
  void slotsThatDoNotFitIntoTheReportAreStillKeptAndAreNamed() {
    var primary = new DrivenNode();
    primary.leadsAsPrimary(Samples.record(5, DrivenNode.A, 3));
    seeAmongMany(primary, SlotScene.logical(9, 700, true, false));
    assertThat(SlotRules.conditions(primary.state)).isEmpty();

    var like = SlotScene.logical(9, 700, false, false);
    see(
        primary,
        IntStream.rangeClosed(0, SlotReport.SLOTS_MAX)
            .mapToObj(it ->
                new ReplicationSlot(
                    "s%03d".formatted(it),
                    true,
                    false,
                    like.restartLsn(),
                    false,
                    Optional.of(7),
                    true,
                    like.catalogXmin(),
                    false,
                    like.decoding()))
            .toList());
    assertThat(SlotRules.keptLogical(primary.state)).hasSize(SlotReport.SLOTS_MAX + 1);
    assertThat(SlotRules.report(primary.state).orElseThrow().used().orElseThrow())
        .hasSize(SlotReport.SLOTS_MAX);
    assertThat(SlotRules.conditions(primary.state).map(Condition::text))
        .singleElement()
        .asString()
        .contains("do not follow 1 of them, such as s256");
  }

  @Test
  void aStandbysSlotThatTheLeadersHasLeftBehindIsNamed() {
    assertThat(conditionsOfStandby(9, 2000)).singleElement().asString().contains("slot cdc");
    assertThat(conditionsOfStandby(9, 9)).as("a consumer that lags").isEmpty();
    assertThat(conditionsOfStandby(2000, 9000)).as("a standby that lags").isEmpty();
  }

  /** The positions are in megabytes; the standby has replayed 2048. */
  private static List<String> conditionsOfStandby(int own, int leaders) {
    var standby = DrivenNode.undecided();
    standby.lease(new LeaseView.Theirs(DrivenNode.B, Samples.record(5, DrivenNode.B, 3)));
    var report = new SlotReport(List.of(SlotScene.logical(leaders, 700, false, false)), Set.of());
    standby.members(
        StatusBuilder.standby(DrivenNode.B, 1)
            .running(PgRole.PRIMARY, 3)
            .slots(Optional.of(report))
            .build());
    var end = Optional.of(new Lsn(2L << 30));
    var role =
        new InstanceStatus.Standby(
            3, end, end, Optional.empty(), false, UpstreamSetting.of(""), Optional.empty(), false);
    see(standby, role, List.of(SlotScene.logical(own, 700, false, false)));
    assertThat(SlotRules.conditions(standby.state)).as("it may be the agent's copy").isEmpty();
    var ignored =
        new SlotSettings.Ignored(
            Optional.of("cdc"), Optional.empty(), Optional.empty(), Optional.empty());
    var turn = standby.turn();
    turn.dynamic =
        turn.dynamic.with(
            new SlotSettings(
                new TreeSet<>(),
                new TreeMap<>(),
                List.of(ignored),
                true,
                SlotSettings.Copying.NONE));
    return SlotRules.conditions(turn.node()).map(Condition::text).toList();
  }

  private static void seeAmongMany(DrivenNode primary, ReplicationSlot slot) {
    var end = new Lsn(1L << 30);
    see(
        primary,
        Stream.concat(
                IntStream.range(0, SlotReport.SLOTS_MAX)
                    .mapToObj(it -> ReplicationSlot.physical("b" + it, Optional.of(end))),
                Stream.of(slot))
            .toList());
  }

  private static void see(DrivenNode primary, List<ReplicationSlot> slots) {
    var end = new Lsn(1L << 30);
    see(primary, new InstanceStatus.Primary(3, end, end), slots);
  }

  private static void see(DrivenNode node, InstanceStatus.Role role, List<ReplicationSlot> slots) {
    node.see(
        new Observation.Seen.Up(
            new InstanceStatus(
                Samples.ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), slots),
            false));
  }

  @Test
  void aSlotThatFillsTheDiskIsNamed() {
    var primary = DrivenNode.undecided();
    var end = new Lsn(1L << 30);
    var slots = List.of(ReplicationSlot.physical("forgotten", Optional.of(Lsn.ZERO)));
    var role = new InstanceStatus.Primary(1, end, end);
    primary.see(
        new Observation.Seen.Up(
            new InstanceStatus(
                Samples.ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), slots),
            false));
    primary.take(
        new NodeInput.SpaceMeasured(primary.now, Optional.of(new WalSpace(3L << 30, 1 << 24))));
    assertThat(SlotRules.problem(primary.state)).isEmpty();
    primary.take(
        new NodeInput.SpaceMeasured(primary.now, Optional.of(new WalSpace(1L << 30, 1 << 24))));
    assertThat(SlotRules.problem(primary.state).orElseThrow()).contains("slot forgotten");
  }
}
