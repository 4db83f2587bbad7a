package dev.matriarch.protocol.gate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncSetting;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each test starts from facts that allow an operation, and changes one of them at a time. */
class SafetyGateTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Intent PROMOTE = new Intent.Promote(8);
  private static final Instance EMPTY = new Instance.Empty(false);

  private Optional<ClusterRecord> record = Optional.of(Samples.record(8).withSync(twoOf(A, B)));
  private GateFacts.Lease lease = new GateFacts.Lease(true, false, false, true);
  private Instance instance = standby(Samples.ID, 7, 500);
  private boolean busy;
  private boolean reserved;
  private boolean superseded;
  private Optional<NodeId> readyLeader = Optional.empty();
  private Optional<NodeId> sourceCluster = Optional.empty();
  private boolean upgradeChosen;
  private SyncSetting requested = waitingFor(A, B);
  private Set<SyncSetting> inUse = Set.of(requested);
  private Optional<SyncSet> replicated = Optional.empty();
  private Optional<Intent.RecordSet> proposed = Optional.empty();
  private Set<Incarnation> proven = twoOf(B, C).orElseThrow().members();
  private boolean strict;
  private boolean keepsStandby;
  private boolean mayEnd;

  @Test
  void aPromotionNeedsALeaseThatIsKeptUnfencedAndGuarded() {
    assertThat(refusal(PROMOTE)).isEmpty();
    for (var other :
        Set.of(
            new GateFacts.Lease(false, false, false, true),
            new GateFacts.Lease(true, true, false, true),
            new GateFacts.Lease(true, false, true, true),
            new GateFacts.Lease(true, false, false, false))) {
      lease = other;
      assertThat(refusal(PROMOTE)).as("%s", other).contains(GateRule.LEASE);
    }
  }

  @Test
  void aPromotionWaitsForOtherWorkOnTheDirectory() {
    busy = true;
    assertThat(refusal(PROMOTE)).contains(GateRule.EXCLUSIVE);
    busy = false;
    reserved = true;
    assertThat(refusal(PROMOTE)).contains(GateRule.EXCLUSIVE);
  }

  @Test
  void aPromotionCreatesTheRecordsTimelineFromTheClustersData() {
    assertThat(refusal(new Intent.Promote(9))).contains(GateRule.TIMELINE);
    superseded = true;
    assertThat(refusal(PROMOTE)).contains(GateRule.TIMELINE);
    superseded = false;
    for (var other : Set.of(standby(Samples.ID, 8, 500), standby("other", 7, 500), EMPTY)) {
      instance = other;
      assertThat(refusal(PROMOTE)).as("%s", other).contains(GateRule.TIMELINE);
    }
  }

  @Test
  void aStandbyThatHasLostWalIsNotPromoted() {
    instance = standby(Samples.ID, 7, 400);
    assertThat(refusal(PROMOTE)).contains(GateRule.REQUIRED_WAL);
  }

  @Test
  void onlyTheTimelinesOwnPrimaryIsStartedAsPrimary() {
    var start = new Intent.StartPrimary(8);
    lease = new GateFacts.Lease(true, false, false, false);
    instance = stopped(Samples.ID, 8);
    assertThat(refusal(start)).isEmpty();
    for (var other :
        Set.of(
            stopped(Samples.ID, 7),
            stopped("other", 8),
            new Instance.Stopped(Samples.ID, 8, Instance.Shutdown.STANDBY))) {
      instance = other;
      assertThat(refusal(start)).as("%s", other).contains(GateRule.TIMELINE);
    }
  }

  @Test
  void aBootstrapNeedsAnEmptyDirectoryAndAClusterWithoutData() {
    instance = EMPTY;
    assertThat(refusal(new Intent.Bootstrap())).contains(GateRule.TIMELINE);
    record = Optional.empty();
    assertThat(refusal(new Intent.Bootstrap())).isEmpty();
    instance = stopped(Samples.ID, 1);
    assertThat(refusal(new Intent.Bootstrap())).contains(GateRule.TIMELINE);
  }

  @Test
  void stoppedDataOfThisClusterIsOverwrittenOnlyFromAReadyLeader() {
    for (var copy : Set.of(new Intent.Rewind(B), new Intent.Clone(B))) {
      lease = new GateFacts.Lease(false, false, false, false);
      instance = stopped(Samples.ID, 7);
      readyLeader = Optional.of(C);
      assertThat(refusal(copy)).contains(GateRule.REPLACEMENT);
      readyLeader = Optional.of(B);
      assertThat(refusal(copy)).isEmpty();
      instance = stopped("other", 7);
      assertThat(refusal(copy)).contains(GateRule.REPLACEMENT);
      instance = standby(Samples.ID, 7, 500);
      assertThat(refusal(copy)).contains(GateRule.REPLACEMENT);
      instance = stopped(Samples.ID, 7);
      lease = new GateFacts.Lease(false, false, true, false);
      assertThat(refusal(copy)).contains(GateRule.REPLACEMENT);
    }
  }

  @Test
  void aStandbyLeaderCopiesItsSourceOnceTheDemotionHasEnded() {
    instance = stopped(Samples.ID, 8);
    sourceCluster = Optional.of(C);
    assertThat(refusal(new Intent.Rewind(C))).contains(GateRule.REPLACEMENT);
    record = record.map(it -> it.withSync(Optional.empty()));
    assertThat(refusal(new Intent.Rewind(C))).isEmpty();
  }

  @Test
  void aBackupFillsOnlyAnEmptyDirectory() {
    instance = EMPTY;
    assertThat(refusal(new Intent.CloneFromBackup())).isEmpty();
    instance = stopped(Samples.ID, 7);
    assertThat(refusal(new Intent.CloneFromBackup())).contains(GateRule.REPLACEMENT);
  }

  @Test
  void aProcedureSwapsAStoppedDirectoryInAPause() {
    reserved = true;
    instance = stopped(Samples.ID, 8);
    assertThat(refusal(new Intent.SwapData())).contains(GateRule.REPLACEMENT);
    record = record.map(it -> it.withConfig(Map.of("pause", true), 5_000));
    assertThat(refusal(new Intent.SwapData())).isEmpty();
    instance = standby(Samples.ID, 8, 500);
    assertThat(refusal(new Intent.SwapData())).contains(GateRule.REPLACEMENT);
  }

  @Test
  void upgradedDataIsUsedOnceItIsChosen() {
    reserved = true;
    instance = stopped(Samples.ID, 8);
    assertThat(refusal(new Intent.SwitchToUpgrade())).contains(GateRule.REPLACEMENT);
    upgradeChosen = true;
    assertThat(refusal(new Intent.SwitchToUpgrade())).isEmpty();
    busy = true;
    assertThat(refusal(new Intent.SwitchToUpgrade())).contains(GateRule.EXCLUSIVE);
  }

  @Test
  void aSettingCoversTheRecordAndAnOpenProposal() {
    var either = new Intent.ApplySetting(waitingFor(A, B, C));
    assertThat(refusal(either)).contains(GateRule.SETTING);
    assertThat(refusal(new Intent.ApplySetting(new SyncSetting.Unset())))
        .contains(GateRule.SETTING);
    assertThat(refusal(new Intent.ApplySetting(new SyncSetting.Held()))).isEmpty();
    record = record.map(it -> it.withSync(twoOf(A, B, C)));
    assertThat(refusal(either)).isEmpty();
    proposed = Optional.of(new Intent.RecordSet(twoOf(A, B)));
    assertThat(refusal(either)).contains(GateRule.SETTING);
  }

  @Test
  void strictModeRefusesAnEmptySettingEvenWithoutASet() {
    var empty = new Intent.ApplySetting(new SyncSetting.Unset());
    record = record.map(it -> it.withSync(Optional.empty()));
    assertThat(refusal(empty)).isEmpty();
    strict = true;
    assertThat(refusal(empty)).contains(GateRule.SETTING);
    assertThat(refusal(new Intent.ApplySetting(new SyncSetting.Held()))).isEmpty();
  }

  @Test
  void aSetThatKeepsItsStandbyDoesNotBecomeTheLeaderAlone() {
    var alone = new Intent.RecordSet(Optional.of(new SyncSet(Set.of(new Incarnation(A, 1)), 1)));
    assertThat(refusal(alone)).isEmpty();
    keepsStandby = true;
    assertThat(refusal(alone)).contains(GateRule.SET);
  }

  @Test
  void theRequestedSettingMayAlwaysBeAppliedAgain() {
    requested = waitingFor(A, C);
    proven = Set.of();
    assertThat(refusal(new Intent.ApplySetting(requested))).isEmpty();
  }

  @Test
  void aSettingNamesOnlyProvenStandbysAfterTheFirstTimeline() {
    var naming = new Intent.ApplySetting(waitingFor(A, B));
    proven = Set.of();
    requested = new SyncSetting.Held();
    assertThat(refusal(naming)).contains(GateRule.PROOF);
    record = record.map(it -> it.withTimeline(1));
    assertThat(refusal(naming)).isEmpty();
  }

  @Test
  void aNewSetCoversFutureAndEarlierCommits() {
    assertThat(refusal(new Intent.RecordSet(twoOf(A, B, C)))).isEmpty();
    var withoutB = new Intent.RecordSet(twoOf(A, C));
    record = record.map(it -> it.withSync(twoOf(A, B, C)));
    requested = waitingFor(A, C);
    replicated = twoOf(A, C);
    assertThat(refusal(withoutB)).contains(GateRule.SET);
    inUse = Set.of(requested);
    assertThat(refusal(withoutB)).isEmpty();
    replicated = Optional.empty();
    assertThat(refusal(withoutB)).contains(GateRule.SET);
  }

  @Test
  void theSetChangesOnceAtATimeAndEndsOnlyOnRequest() {
    proposed = Optional.of(new Intent.RecordSet(twoOf(A, B)));
    assertThat(refusal(new Intent.RecordSet(twoOf(A, B, C)))).contains(GateRule.SET);
    assertThat(refusal(new Intent.RecordSet(Optional.empty()))).contains(GateRule.SET);
    mayEnd = true;
    assertThat(refusal(new Intent.RecordSet(Optional.empty()))).isEmpty();
    lease = new GateFacts.Lease(false, false, false, true);
    assertThat(refusal(new Intent.RecordSet(Optional.empty()))).contains(GateRule.LEASE);
  }

  private Optional<GateRule> refusal(Intent intent) {
    var required = Optional.of(new Position(7, new Lsn(500)));
    var data =
        new GateFacts.Data(
            instance,
            busy,
            reserved,
            superseded,
            required,
            readyLeader,
            sourceCluster,
            upgradeChosen);
    var commits =
        new GateFacts.Commits(
            Optional.of(requested),
            inUse,
            replicated,
            proposed,
            proven,
            strict,
            keepsStandby,
            mayEnd);
    return SafetyGate.COMPLETE.refusal(intent, new GateFacts(A, record, lease, data, commits));
  }

  private static Instance standby(String identifier, int timeline, long lsn) {
    var position = new Position(timeline, new Lsn(lsn));
    return new Instance.Standby(
        identifier, position, true, Optional.empty(), Optional.empty(), Duration.ZERO);
  }

  private static Instance stopped(String identifier, int timeline) {
    return new Instance.Stopped(identifier, timeline, Instance.Shutdown.PRIMARY_CLEAN);
  }

  private static Optional<SyncSet> twoOf(NodeId... nodes) {
    var members = Stream.of(nodes).map(it -> new Incarnation(it, 1)).collect(Collectors.toSet());
    return Optional.of(new SyncSet(members, 2));
  }

  private static SyncSetting waitingFor(NodeId... nodes) {
    return new SyncSetting.Members(twoOf(nodes).orElseThrow(), false);
  }
}
