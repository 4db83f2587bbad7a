package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static dev.matriarch.protocol.explain.Members.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HealthAssessmentTest {
  private static HealthAssessment of(Members members) {
    return HealthAssessment.of(members.view(), new Limits(100, SyncPolicy.ASYNCHRONOUS), NOW, true);
  }

  private static List<String> texts(Members members) {
    return of(members).concerns().stream().map(Condition::text).toList();
  }

  @Test
  void aClusterInWhichAllStandbysStreamIsHealthy() {
    var health = of(healthy());
    assertThat(health.headline()).isEqualTo("Healthy");
    assertThat(health.weight()).isEmpty();
    assertThat(health.concerns()).isEmpty();
  }

  @Test
  void withoutALeaderWritesFail() {
    var leaderless = of(healthy().leader(Optional.empty()).silent(A).silent(B));
    assertThat(leaderless.headline()).isEqualTo("Writes are failing");
    assertThat(leaderless.concerns())
        .extracting(Condition::text)
        .containsExactly(
            "a is unreachable",
            "b is unreachable",
            "The cluster has no leader: no quorum (1 of 3 members reachable, 2 required)");
  }

  @Test
  void aFailoverIsPromisedOnlyIfOneIsPossible() {
    var paused = healthy();
    paused.paused = true;
    var down = Members.withoutPrimary().hears(new One(B).stopped()).hears(new One(C).stopped());

    assertThat(withoutLeader(healthy().silent(A))).startsWith("A failover takes a few seconds");
    assertThat(withoutLeader(healthy().silent(A).silent(B))).contains("Start their agents");
    assertThat(withoutLeader(paused)).contains("while the cluster is paused");
    assertThat(withoutLeader(down)).startsWith("No member can be elected");
  }

  private static String withoutLeader(Members members) {
    return of(members.leader(Optional.empty())).concerns().stream()
        .filter(it -> it.has(ConditionCode.NO_LEADER))
        .findFirst()
        .flatMap(Condition::advice)
        .orElseThrow();
  }

  @Test
  void problemsOfTheLeaderComeFirst() {
    var ill = healthy().hears(new One(A).primary().trouble("no commit has succeeded for 9 s"));
    assertThat(texts(ill.silent(C)))
        .startsWith("a: no commit has succeeded for 9 s")
        .contains("c is unreachable");
  }

  @Test
  void theHeadlineNamesUnreachableMembersAndCountsOtherWarnings() {
    assertThat(of(healthy().silent(C)).headline()).isEqualTo("Degraded: c is unreachable");
    assertThat(of(healthy().silent(B).silent(C)).headline())
        .isEqualTo("Degraded: 2 members are unreachable");
    assertThat(of(healthy().hears(new One(B).broken()).hears(new One(C).broken())).headline())
        .isEqualTo("Degraded: 2 warnings");
  }

  @Test
  void aLeaderThatHasFallenSilentIsNotHealthyWhileItIsStillFollowed() {
    var health =
        of(healthy().leader(Optional.of(B)).hears(new One(A)).hears(new One(B).primary()).quiet(B));
    assertThat(health.headline()).isEqualTo("Degraded: b is unreachable");
    assertThat(health.members().values()).allMatch(it -> it.weight().isPresent());
  }

  @Test
  void aPauseAloneIsNoDegradation() {
    var paused = healthy();
    paused.paused = true;
    assertThat(of(paused).headline()).isEqualTo("Paused");
    assertThat(of(paused.hears(new One(B).broken())).headline())
        .isEqualTo("Paused and degraded: 1 warning");
  }

  @Test
  void aMemberThatDoesNotFollowIsAWarning() {
    var broken = of(healthy().hears(new One(B).broken()));
    assertThat(broken.headline()).isEqualTo("Degraded: 1 warning");
    assertThat(broken.concerns().getFirst().text()).isEqualTo("b is not streaming");
    assertThat(texts(healthy().hears(new One(B).stopped())))
        .containsExactly("b is not replicating (PostgreSQL state: stopped)");
  }

  @Test
  void lowDiskSpaceAndSlotsThatRetainMuchWalAreReported() {
    var full = new Ability(Set.of(), Optional.empty(), false);
    assertThat(texts(healthy().hears(new One(B).ability(Optional.of(full)))))
        .containsExactly("b is low on disk space: fewer than 16 more WAL segments fit");
    var members = healthy().hears(new One(A).primary().end(5L << 30));
    members.hears(new One(B).end(5L << 30)).hears(new One(C).end(5L << 30));
    members.end = 5L << 30;
    members.detail = slots(slot("used", true, 0), slot("idle", false, 1L << 30), gone("late"));
    assertThat(texts(members))
        .containsExactly(
            "a retains 4 GB of WAL for inactive replication slot idle",
            "a has removed WAL that replication slot late requires");
  }

  @Test
  void theSlotForConflictDetectionIsReportedOnlyOnAStandby() {
    var members = healthy();
    members.detail = slots(ReplicationSlot.physical("pg_conflict_detection", Optional.empty()));
    assertThat(texts(members)).isEmpty();
    assertThat(texts(members.hears(new One(A))))
        .anyMatch(it -> it.startsWith("a still has replication slot pg_conflict_detection"));
  }

  private static InstanceDetail slots(ReplicationSlot... slots) {
    return new InstanceDetail(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        List.of(),
        List.of(slots));
  }

  private static ReplicationSlot slot(String name, boolean active, long from) {
    return slot(name, active, Optional.of(new Lsn(from)));
  }

  private static ReplicationSlot gone(String name) {
    return slot(name, false, Optional.empty());
  }

  private static ReplicationSlot slot(String name, boolean active, Optional<Lsn> from) {
    return new ReplicationSlot(
        name,
        active,
        false,
        from,
        from.isEmpty(),
        Optional.empty(),
        false,
        Optional.empty(),
        false,
        Optional.empty());
  }

  @Test
  void aPromotionShowsItsRemainingReplayBeforeTheStandbysThatWaitForIt() {
    var promoting = new One(A).end(200L << 20);
    promoting.toReplay = 105L << 20;
    assertThat(texts(healthy().hears(promoting).hears(new One(B).broken())))
        .startsWith(
            "a is the leader, but does not accept writes yet: it has 105 MB of WAL left to replay",
            "b is not streaming");
  }

  @Test
  void theConditionOfANewerAgentIsShown() {
    var newer = new One(C);
    newer.conditions =
        Optional.of(
            List.of(
                new Condition(
                    "later",
                    Severity.ALARM,
                    Optional.empty(),
                    "",
                    "new",
                    Optional.empty(),
                    Optional.empty())));
    var all = of(healthy().hears(newer));
    assertThat(all.concerns())
        .extracting(it -> it.code() + " " + it.text())
        .containsExactly("later c: new");
    assertThat(all.weight()).contains(Severity.ALARM);
  }

  @Test
  void aLostMemberComesBeforeWhatItPutsAtRisk() {
    assertThat(of(healthy().silent(C)).concerns())
        .extracting(Condition::code)
        .containsExactly("member_unreachable", "quorum_at_risk", "no_failover_candidate");
  }

  @Test
  void aPauseIsAWarningThatSaysHowToResume() {
    var paused = healthy();
    paused.paused = true;
    assertThat(of(paused).concerns().getFirst().advice())
        .contains("To resume, run: matriarch resume");
  }

  @Test
  void aReplacedHostHasNoVoteUntilTheRecordNamesItsStateFile() {
    var replaced =
        new Ability(
            Set.of(),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.empty(),
            Optional.of(new StoreId("new")),
            Optional.of(1));
    assertThat(texts(healthy().hears(new One(B).ability(Optional.of(replaced)))))
        .contains("b has no vote")
        .anyMatch(it -> it.contains("no failover would be possible"));
  }
}
