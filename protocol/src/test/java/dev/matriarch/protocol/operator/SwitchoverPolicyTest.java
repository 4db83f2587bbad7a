package dev.matriarch.protocol.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.SwitchoverPolicy.Verdict;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.SlotReport;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Which member may be the target of a switchover, and the reply if none may. */
class SwitchoverPolicyTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Optional<Endpoint> ADDRESS = Optional.of(new Endpoint("10.0.0.1", 5432));
  private static final long WRITTEN = 10_000;
  private static final long LAG_MAX = 1_000;

  private final Map<NodeId, Lsn> confirmed = new HashMap<>();
  private final TreeMap<NodeId, MemberStatus> others = new TreeMap<>();
  private boolean primary = true;

  private boolean promotes = true;
  private Optional<String> storeFailure = Optional.empty();
  private Set<String> logicalSlots = Set.of();
  private SyncMode mode = SyncMode.OFF;
  private Optional<SyncSet> sync = Optional.empty();

  @Test
  void theNamedStandbyIsChosenEvenIfAnotherIsAhead() {
    streaming(B, 9_500).streaming(C, WRITTEN);
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void aSwitchoverIsRefusedIfItWouldLoseALogicalSlotThatOnlyTheLeaderHas() {
    logicalSlots = Set.of("cdc");
    streaming(B, WRITTEN);
    assertThat(judge(Kind.SWITCHOVER, B)).as("Patroni").isEqualTo(new Verdict.HandOver(B));

    var agent =
        StatusBuilder.standby(B, WRITTEN)
            .postgres(ADDRESS)
            .replication(Optional.of("streaming"))
            .transport("pekko://matriarch@10.0.0.2:7400#1");
    others.put(B, agent.build());
    assertThat(judge(Kind.SWITCHOVER)).satisfies(refusedWith("no usable copy of the logical slot"));
    assertThat(judge(Kind.FAILOVER, B)).isEqualTo(new Verdict.HandOver(B));

    others.put(B, agent.slots(Optional.of(new SlotReport(List.of(), Set.of()))).build());
    assertThat(judge(Kind.SWITCHOVER)).satisfies(refusedWith("upgrade its agent"));

    others.put(B, agent.slots(Optional.of(new SlotReport(List.of(), logicalSlots))).build());
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void withoutANameTheStandbyWithTheLeastLagIsChosen() {
    streaming(B, 9_500).streaming(C, 9_600);
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(C));
  }

  @Test
  void aSiteLimitsTheChoice() {
    streaming(B, WRITTEN);
    others.put(
        C,
        status(
            C, Optional.of("streaming"), 9_500, new Tags(Map.of(), Optional.of("dc2")), ADDRESS));

    assertThat(toSite("dc2")).isEqualTo(new Verdict.HandOver(C));
    assertThat(toSite("dc3")).satisfies(refusedWith("can not find members in site dc3"));
    synchronous(SyncMode.PRIORITY, A, B);
    assertThat(toSite("dc2")).satisfies(refusedWith("can not find sync_standby"));
  }

  private Verdict toSite(String site) {
    return SwitchoverPolicy.judge(
        new SwitchoverRequest(
            Kind.SWITCHOVER, Optional.empty(), Optional.empty(), false, Optional.of(site)),
        view());
  }

  @Test
  void ofEqualsTheHigherPriorityIsTakenAndThenTheFirstName() {
    streaming(C, WRITTEN).streaming(B, WRITTEN);
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(B));
    tags(C, Map.of("failover_priority", 2));
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(C));
    others.put(
        B,
        status(
            B, Optional.of("streaming"), WRITTEN, new Tags(Map.of(), Optional.of("dc1")), ADDRESS));
    assertThat(judge(Kind.SWITCHOVER)).as("the leader's site").isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void aStandbyAlsoCountsAsStreamingIfTheLeaderHasAWalSenderForIt() {
    others.put(B, status(B, Optional.empty(), 0, Tags.NONE, ADDRESS));
    assertThat(judge(Kind.SWITCHOVER, B)).satisfies(refusedWith("b is not streaming"));
    confirmed.put(B, new Lsn(WRITTEN));
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void theLagOfAStandbyIsTakenFromTheLeadersNewerObservation() {
    streaming(B, 1);
    assertThat(judge(Kind.SWITCHOVER, B)).satisfies(awaitsB("lags by 9999 bytes"));
    confirmed.put(B, new Lsn(WRITTEN));
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void aFailoverTakesAStandbyThatIsNotSynchronous() {
    streaming(B, WRITTEN).streaming(C, WRITTEN).synchronous(SyncMode.PRIORITY, A, C);
    assertThat(judge(Kind.FAILOVER, B)).isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void inSynchronousModeOnlyMembersOfTheSetAreTaken() {
    streaming(B, WRITTEN).streaming(C, 9_500);
    for (var synchronousMode : List.of(SyncMode.PRIORITY, SyncMode.QUORUM)) {
      synchronous(synchronousMode, A, C);
      assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(C));
      assertThat(judge(Kind.SWITCHOVER, B))
          .satisfies(refused("candidate name does not match with sync_standby"));
    }
  }

  @Test
  void aReinitializedStandbyIsNotAMemberOfTheSet() {
    streaming(B, WRITTEN);
    mode = SyncMode.QUORUM;
    sync = Optional.of(new SyncSet(Set.of(new Incarnation(A, 1), new Incarnation(B, 7)), 2));
    assertThat(judge(Kind.SWITCHOVER))
        .satisfies(refused("switchover is not possible: can not find sync_standby"));
  }

  @Test
  void theLeaderDoesNotStepDownWhileEtcdFails() {
    streaming(B, WRITTEN);
    storeFailure = Optional.of("etcd is full");
    assertThat(judge(Kind.SWITCHOVER, B))
        .satisfies(refused("switchover is not possible: etcd is full"));
  }

  @Test
  void onlyThePrimaryThatIsMeantHandsOver() {
    streaming(B, WRITTEN);
    var other = new SwitchoverRequest(Kind.SWITCHOVER, Optional.of(C), Optional.of(B));
    assertThat(SwitchoverPolicy.judge(other, view()))
        .satisfies(refused("leader name does not match"));
    primary = false;
    assertThat(judge(Kind.SWITCHOVER, B))
        .satisfies(
            refused(
                "switchover is not possible: a is not running as the primary. See `matriarch"
                    + " list`."));
  }

  @Test
  void anIneligibleCandidateIsRefusedWithTheReason() {
    assertThat(judge(Kind.SWITCHOVER))
        .satisfies(
            refused("switchover is not possible: cluster does not have members except leader"));
    streaming(B, WRITTEN);
    assertThat(judge(Kind.SWITCHOVER, C)).satisfies(refused("candidate does not exists"));
    assertThat(judge(Kind.SWITCHOVER, A))
        .satisfies(refused("Switchover target and source are the same"));
    tags(B, Map.of("nofailover", true));
    assertThat(judge(Kind.SWITCHOVER, B))
        .satisfies(
            refused(
                "switchover is not possible: no good candidates have been found (b must not be"
                    + " promoted, according to its tags)"));
    assertThat(judge(Kind.SWITCHOVER)).satisfies(refusedWith("b must not be promoted"));
    assertThat(judge(Kind.FAILOVER, B)).satisfies(refusedWith("failover is not possible"));
  }

  @Test
  void aStandbyThatIsTooFarBehindHasToCatchUp() {
    streaming(B, WRITTEN - LAG_MAX);
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
    streaming(B, WRITTEN - LAG_MAX - 1);
    assertThat(judge(Kind.SWITCHOVER, B))
        .satisfies(awaitsB("b lags by 1001 bytes, and maximum_lag_on_failover is 1000"));
    assertThat(judge(Kind.SWITCHOVER)).satisfies(awaitsB("b lags by 1001 bytes"));
  }

  @Test
  void aStandbyWithMuchWalToReplayIsPassedOverOrHasToCatchUp() {
    streaming(C, 100 << 20);
    others.put(
        B, StatusBuilder.standby(B, 100 << 20).replayed(0).streaming().postgres(ADDRESS).build());
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(C));
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));

    others.put(
        B, StatusBuilder.standby(B, 300 << 20).replayed(0).streaming().postgres(ADDRESS).build());
    assertThat(judge(Kind.SWITCHOVER, B)).satisfies(awaitsB("b has 300 MB of WAL to replay"));
    assertThat(judge(Kind.FAILOVER, B)).isEqualTo(new Verdict.HandOver(B));
    promotes = false;
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
  }

  @Test
  void aWitnessIsRefused() {
    others.put(B, status(B, Optional.empty(), 0, Tags.NONE, Optional.empty()));
    assertThat(judge(Kind.SWITCHOVER, B)).satisfies(refusedWith("b is a witness"));
    assertThat(judge(Kind.SWITCHOVER)).satisfies(refusedWith("only witnesses"));
  }

  @Test
  void aCandidateThatCouldNotBeElectedIsRefusedBeforeAnythingIsStopped() {
    var why = "the watchdog is required, and it is not there";
    var ability = new Ability(Set.of(), Optional.empty(), true, Optional.of(why));
    var streams = Optional.of("streaming");
    others.put(
        B,
        StatusBuilder.standby(B, WRITTEN)
            .replication(streams)
            .postgres(ADDRESS)
            .ability(Optional.of(ability))
            .build());
    assertThat(judge(Kind.SWITCHOVER, B)).satisfies(refusedWith("b cannot be promoted: " + why));
    streaming(C, 9_500);
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(C));
  }

  @Test
  void onlyASwitchoverIsRefusedForAPromotionThatHasJustFailedInARehearsal() {
    var failure = Optional.of("postgresql.conf is not readable");
    rehearsed(B, new Rehearsal(true, failure, failure));
    assertThat(judge(Kind.SWITCHOVER, B))
        .satisfies(refusedWith("b cannot be promoted: postgresql.conf is not readable"));
    assertThat(judge(Kind.FAILOVER, B)).isEqualTo(new Verdict.HandOver(B));
    streaming(C, 9_500);
    assertThat(judge(Kind.SWITCHOVER)).isEqualTo(new Verdict.HandOver(C));

    promotes = false;
    assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
    promotes = true;
    for (var harmless :
        List.of(
            new Rehearsal(false, failure, failure),
            new Rehearsal(true, failure, Optional.empty(), failure),
            Rehearsal.PENDING)) {
      rehearsed(B, harmless);
      assertThat(judge(Kind.SWITCHOVER, B)).isEqualTo(new Verdict.HandOver(B));
    }
  }

  @Test
  void theOutcomeIsReportedInPatronisWords() {
    assertThat(OperatorAnswer.done(Kind.SWITCHOVER, B, B).text())
        .isEqualTo("Successfully switched over to \"b\"");
    assertThat(OperatorAnswer.done(Kind.FAILOVER, B, B).text())
        .isEqualTo("Successfully failed over to \"b\"");
    assertThat(OperatorAnswer.done(Kind.SWITCHOVER, B, C).text())
        .isEqualTo("Switched over to \"c\" instead of \"b\"");
    assertThat(OperatorAnswer.failed(Kind.FAILOVER, "why").text())
        .isEqualTo("Failover failed: why");
    assertThat(OperatorAnswer.unknown("switchover", Duration.ofSeconds(20)).text())
        .isEqualTo(
            "Switchover status unknown after 20 seconds; operation may still be in progress");
  }

  private SwitchoverPolicyTest streaming(NodeId node, long received) {
    others.put(node, status(node, Optional.of("streaming"), received, Tags.NONE, ADDRESS));
    return this;
  }

  private void rehearsed(NodeId node, Rehearsal result) {
    var status = StatusBuilder.standby(node, WRITTEN).streaming().postgres(ADDRESS);
    others.put(node, status.rehearsal(Optional.of(result)).build());
  }

  private void tags(NodeId node, Map<String, Object> tags) {
    others.put(node, status(node, Optional.of("streaming"), WRITTEN, new Tags(tags), ADDRESS));
  }

  private void synchronous(SyncMode newMode, NodeId... members) {
    mode = newMode;
    var all = new HashSet<Incarnation>();
    for (var member : members) {
      all.add(new Incarnation(member, 1));
    }
    sync = Optional.of(new SyncSet(all, 2));
  }

  private static MemberStatus status(
      NodeId node,
      Optional<String> replication,
      long received,
      Tags tags,
      Optional<Endpoint> postgres) {
    return StatusBuilder.standby(node, received)
        .replication(replication)
        .tags(tags)
        .postgres(postgres)
        .build();
  }

  private Verdict judge(Kind kind, NodeId... candidate) {
    var named = candidate.length == 0 ? Optional.<NodeId>empty() : Optional.of(candidate[0]);
    return SwitchoverPolicy.judge(new SwitchoverRequest(kind, Optional.of(A), named), view());
  }

  private SwitchoverView view() {
    return new SwitchoverView(
        A,
        primary,
        Optional.of(new Lsn(WRITTEN)),
        others,
        confirmed,
        sync,
        mode,
        LAG_MAX,
        storeFailure,
        promotes,
        PrimaryDuties.NONE,
        logicalSlots,
        Optional.of("dc1"));
  }

  private static Consumer<Verdict> refused(String text) {
    return verdict ->
        assertThat(verdict)
            .isEqualTo(new Verdict.Refuse(new OperatorAnswer(Result.NOT_POSSIBLE, text)));
  }

  private static Consumer<Verdict> awaitsB(String refusal) {
    return verdict ->
        assertThat(verdict)
            .isInstanceOfSatisfying(
                Verdict.AwaitCatchUp.class,
                it -> {
                  assertThat(it.successor()).isEqualTo(B);
                  assertThat(it.refusal().text()).contains(refusal);
                });
  }

  private static Consumer<Verdict> refusedWith(String part) {
    return verdict ->
        assertThat(verdict)
            .isInstanceOfSatisfying(
                Verdict.Refuse.class, it -> assertThat(it.answer().text()).contains(part));
  }
}
