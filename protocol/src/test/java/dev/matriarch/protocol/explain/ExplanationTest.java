package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static dev.matriarch.protocol.explain.Members.healthy;
import static dev.matriarch.protocol.explain.Members.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** An example of each explanation. */
class ExplanationTest {
  private static final SyncPolicy QUORUM = policy(SyncMode.QUORUM, false, OptionalLong.empty());
  private static final SyncPolicy PRIORITY = policy(SyncMode.PRIORITY, false, OptionalLong.empty());

  private static SyncPolicy policy(SyncMode mode, boolean strict, OptionalLong lag) {
    return new SyncPolicy(mode, strict, 1, lag, SyncPolicy.GRACE_PERIOD);
  }

  private static Explanation.Member member(Members members, SyncPolicy policy, NodeId node) {
    return Explanation.of(members.view(), new Limits(100, policy), NOW).members().stream()
        .filter(it -> it.node().equals(node))
        .findFirst()
        .orElseThrow();
  }

  private static Verdict leader(Members members, NodeId node) {
    return member(members, SyncPolicy.ASYNCHRONOUS, node).leader();
  }

  private static Verdict candidate(Members members, NodeId node) {
    return member(members, SyncPolicy.ASYNCHRONOUS, node).candidate();
  }

  private static Verdict synchronous(Members members, SyncPolicy policy, NodeId node) {
    return member(members, policy, node).synchronous();
  }

  private static Verdict candidate(One b) {
    return candidate(healthy().hears(b), B);
  }

  @Test
  void aMemberWithWalPastTheForkCannotFetchWhatItLacks() {
    var members = healthy().set(Optional.of(Members.set(2, A, C)));
    members.history =
        List.of(new HistoryEntry(7, 3, new Lsn(50), A, Optional.empty(), "test", Optional.of(2)));
    assertThat(candidate(members.hears(new One(B).timeline(2).end(50)), B).holds()).isTrue();
    assertThat(candidate(members.hears(new One(B).timeline(2).end(51)), B).because())
        .isEqualTo("its WAL has diverged from that of c, and it has not been rewound yet");
  }

  @Test
  void theLeaderReportsItsRemainingLease() {
    assertThat(leader(healthy(), A))
        .isEqualTo(Verdict.yes("it holds the lease for term 7 (2 s remaining)"));
    assertThat(leader(healthy(), B)).isEqualTo(Verdict.no("a is the leader"));
  }

  @Test
  void everyMemberReportsFailingCommitsOfTheLeader() {
    var trouble = "no commit has succeeded for 10 s: it hangs";
    var here = healthy().hears(new One(A).primary().trouble(trouble));
    assertThat(leader(here, A))
        .isEqualTo(Verdict.yes("it holds the lease for term 7 (2 s remaining); " + trouble));
    assertThat(leader(here, B)).isEqualTo(Verdict.no("a is the leader"));
    var there = healthy().leader(Optional.of(B)).hears(new One(B).primary().trouble(trouble));
    assertThat(leader(there, B))
        .isEqualTo(Verdict.yes("it was elected in term 7 and is sending heartbeats; " + trouble));
  }

  @Test
  void theReasonWhyAStandbyDoesNotStreamIsGivenWhetherItIsEligibleOrNot() {
    var removed = "cannot follow: the leader has removed what it needs next";
    assertThat(candidate(new One(B).broken().trouble(removed)))
        .matches(Verdict::holds)
        .extracting(Verdict::because)
        .asString()
        .endsWith("; " + removed);
    assertThat(candidate(new One(B).empty().trouble(removed)))
        .isEqualTo(Verdict.no("its data directory is empty; " + removed));
  }

  @Test
  void aLeaseThatRanOutIsNoLease() {
    var late = healthy();
    late.leaseUntil = NOW;
    assertThat(leader(late, A))
        .isEqualTo(
            Verdict.no(
                "no leader is known to a; its lease has expired; it was the last leader; its"
                    + " PostgreSQL is still running as primary and is being stopped"));
  }

  @Test
  void anElectedLeaderIsReportedAsNotYetPromoted() {
    var elected = healthy().leader(Optional.of(B));
    assertThat(leader(elected, B))
        .isEqualTo(
            Verdict.yes(
                "it was elected in term 7 and is sending heartbeats; PostgreSQL does not accept"
                    + " writes yet (replica, running)"));
    assertThat(leader(elected.silent(B), B).because())
        .endsWith("; its PostgreSQL state is unknown");
  }

  @Test
  void aStandbyThatHasEverythingCouldLead() {
    assertThat(candidate(healthy(), B))
        .isEqualTo(Verdict.yes("no replication lag behind a; failover priority 1"));
    assertThat(candidate(new One(B).end(990)))
        .isEqualTo(Verdict.yes("10 bytes behind a; failover priority 1"));
    assertThat(candidate(healthy(), A)).isEqualTo(Verdict.no("it is already the leader"));
  }

  @Test
  void withoutALeaderTheBestThatIsHeardIsTheMeasure() {
    var leaderless = healthy().leader(Optional.empty()).silent(A);
    leaderless.hears(new One(B).end(900)).hears(new One(C).end(950));
    assertThat(candidate(leaderless, B).because()).startsWith("50 bytes behind c");
    assertThat(candidate(leaderless, C).because())
        .startsWith("no member is known to have more WAL");
    assertThat(candidate(leaderless, A)).isEqualTo(Verdict.no("its agent is unreachable"));
  }

  @Test
  void lagIsMeasuredAgainstTheLastPositionOfALostLeader() {
    var leaderless = healthy().leader(Optional.empty()).silent(A);
    leaderless.hears(new One(B).end(899)).hears(new One(C).end(950));
    leaderless.lost = Optional.of(new Position(3, new Lsn(1000)));
    assertThat(candidate(leaderless, B))
        .isEqualTo(Verdict.no("it is 101 bytes behind a; maximum_lag_on_failover is 100"));
    assertThat(candidate(leaderless, C).because()).startsWith("50 bytes behind a");
    leaderless.lost = Optional.of(new Position(2, new Lsn(1000)));
    assertThat(candidate(leaderless, B).because()).startsWith("51 bytes behind c");
  }

  @Test
  void aRecentFailureIsMentionedButExcludesNoMember() {
    var failed = new Ability(Set.of(Hindrance.CRASHED), Optional.empty(), true);
    var verdict = candidate(new One(B).ability(Optional.of(failed)));
    assertThat(verdict.holds()).isTrue();
    assertThat(verdict.because())
        .endsWith("has failed recently, so a failover prefers other candidates");
  }

  @Test
  void everyReasonForIneligibilityIsNamed() {
    assertThat(candidate(new One(B).tags(Map.of("nofailover", true))).because())
        .isEqualTo("its nofailover tag is set");
    assertThat(candidate(new One(B).tags(Map.of("failover_priority", 0))).because())
        .isEqualTo("its failover_priority tag is 0");
    assertThat(candidate(new One(B).witness()).because())
        .isEqualTo("it is a witness, which votes but does not run PostgreSQL");
    assertThat(candidate(new One(B).empty()).because()).isEqualTo("its data directory is empty");
    assertThat(candidate(new One(B).system("8000")).because())
        .isEqualTo(
            "its data directory belongs to another cluster (system identifier 8000, expected"
                + " 7001)");
    assertThat(candidate(new One(B).stopped()).because())
        .isEqualTo("its WAL position is unknown (PostgreSQL state: stopped)");
    assertThat(candidate(new One(B).timeline(4)).because())
        .isEqualTo("it is on timeline 4, which no elected leader created");
    assertThat(candidate(new One(B).end(899)).because())
        .isEqualTo("it is 101 bytes behind a; maximum_lag_on_failover is 100");
    for (var it : EnumSet.complementOf(EnumSet.of(Hindrance.CRASHED))) {
      var told = new Ability(Set.of(it), Optional.empty(), true);
      assertThat(candidate(new One(B).ability(Optional.of(told))))
          .isEqualTo(
              Verdict.no(
                  it.text()
                      + (it == Hindrance.MUTE
                          ? "; no quorum without a (1 of 3 members reachable, 2 required)"
                          : "")));
    }
  }

  @Test
  void allOfSeveralObstaclesAreNamed() {
    var told = new Ability(Set.of(Hindrance.MUTE, Hindrance.STOPPING), Optional.empty(), true);
    var b = new One(B).tags(Map.of("nofailover", true)).end(1).ability(Optional.of(told));
    assertThat(candidate(b).because().split("; "))
        .hasSizeGreaterThanOrEqualTo(4)
        .startsWith("its nofailover tag is set", "its agent or its PostgreSQL is stopping");
  }

  @Test
  void aFenceAndAVoteThatDoesNotCountAreFactsAndNoObstacles() {
    var fenced = new Ability(Set.of(), Optional.of("8/c"), true);
    var members = healthy().hears(new One(B).ability(Optional.of(fenced)));
    members.leader(Optional.empty()).voters = Members.voters(A, C);
    assertThat(candidate(members, B))
        .isEqualTo(
            Verdict.yes(
                "no replication lag behind a; failover priority 1; fenced for ballot 8/c: it"
                    + " receives no WAL until the new leader is running; it cannot vote yet: its"
                    + " voter state file is not registered in the cluster record"));
  }

  @Test
  void withoutAQuorumNoMemberCouldBeElected() {
    var withoutC = healthy().silent(C);
    assertThat(candidate(withoutC, B))
        .isEqualTo(Verdict.no("no quorum without a (1 of 3 members reachable, 2 required)"));
    assertThat(leader(withoutC, B)).isEqualTo(Verdict.no("a is the leader"));
    var alone = healthy().leader(Optional.empty()).silent(A).silent(C);
    assertThat(candidate(alone, B))
        .isEqualTo(Verdict.no("no quorum (1 of 3 members reachable, 2 required)"));
    assertThat(leader(alone, B))
        .isEqualTo(
            Verdict.no(
                "no leader is known to a; no quorum (1 of 3 members reachable, 2 required)"));
    var unheard = healthy();
    unheard.voters = Members.voters(A, C);
    assertThat(candidate(unheard, B).because())
        .isEqualTo("no quorum without a (1 of 3 members reachable, 2 required)");
  }

  @Test
  void withTooFewMembersOfTheSynchronousSetNoMemberCouldBeElected() {
    var renewed = healthy().set(Optional.of(set(2, A, B, C))).hears(new One(C).incarnation(2));
    assertThat(candidate(renewed, B))
        .isEqualTo(
            Verdict.no(
                "too few members of the synchronous set {a, b, c} without a (1 reachable, 2"
                    + " required)"));
  }

  @Test
  void anEmptyMemberCanBootstrapAClusterWithoutARecord() {
    var fresh = new Members().leader(Optional.empty()).hears(new One(B).empty());
    fresh.founded = false;
    assertThat(candidate(fresh, B).because())
        .startsWith("it can bootstrap the cluster; failover priority 1");
  }

  @Test
  void inSynchronousModeTheSetDecidesAndNotTheLag() {
    var members = healthy().set(Optional.of(set(2, A, B))).hears(new One(C).end(1));
    assertThat(candidate(members, B).because())
        .contains("an election requires 1 of the synchronous set {a, b}")
        .doesNotContain("outsider");
    assertThat(candidate(members, C))
        .matches(Verdict::holds)
        .extracting(Verdict::because)
        .asString()
        .contains("}, none of them with more WAL than this member, which is not in the set");
  }

  @Test
  void noMemberCouldReplaceALeaderWithoutASynchronousStandby() {
    assertThat(candidate(healthy().set(Optional.of(set(1, A))), B))
        .isEqualTo(
            Verdict.no(
                "a has no synchronous standby, so no other member can be elected without it"));
  }

  @Test
  void theVerdictSaysWhetherSynchronousModeIsOffOrChanging() {
    assertThat(synchronous(healthy(), SyncPolicy.ASYNCHRONOUS, B))
        .isEqualTo(Verdict.no("synchronous_mode is off"));
    assertThat(synchronous(healthy(), QUORUM, B).because())
        .isEqualTo("the leader has not enabled synchronous replication yet");
    var ending = healthy().set(Optional.of(set(2, A, B)));
    assertThat(synchronous(ending, SyncPolicy.ASYNCHRONOUS, B))
        .matches(Verdict::holds)
        .extracting(Verdict::because)
        .asString()
        .endsWith("; synchronous_mode is being turned off");
    assertThat(synchronous(ending, SyncPolicy.ASYNCHRONOUS, C).because())
        .isEqualTo("synchronous_mode is being turned off");
  }

  @Test
  void theLeaderReportsWhichStandbysItsCommitsWaitFor() {
    assertThat(synchronous(healthy().set(Optional.of(set(2, A, B, C))), QUORUM, A))
        .isEqualTo(
            Verdict.no(
                "it is the leader; each commit is stored on 2 of {a, b, c} before it is"
                    + " acknowledged"));
    var alone = healthy().set(Optional.of(set(1, A)));
    assertThat(synchronous(alone, QUORUM, A).because())
        .endsWith("commits are acknowledged without replication");
    assertThat(synchronous(alone, policy(SyncMode.QUORUM, true, OptionalLong.empty()), A).because())
        .endsWith("commits are blocked (synchronous_mode_strict)");
  }

  @Test
  void aMemberOfTheSetIsSynchronousAndCaveatsAreNamed() {
    var members = healthy().set(Optional.of(set(2, A, B, C)));
    assertThat(synchronous(members, QUORUM, B))
        .isEqualTo(
            Verdict.yes("each commit is stored on 2 of {a, b, c} before it is acknowledged"));
    assertThat(synchronous(members.hears(new One(B).broken()), QUORUM, B))
        .matches(Verdict::holds)
        .extracting(Verdict::because)
        .asString()
        .endsWith("; it is not streaming at the moment");
    assertThat(synchronous(members.silent(B), QUORUM, B))
        .matches(Verdict::holds)
        .extracting(Verdict::because)
        .asString()
        .endsWith("; its agent is unreachable");
  }

  @Test
  void theReasonWhyAStandbyIsNotInTheSetIsGiven() {
    var base = Optional.of(set(2, A, B));
    assertThat(outside(new One(C).witness()))
        .isEqualTo("it is a witness, which does not run PostgreSQL");
    assertThat(outside(new One(C).tags(Map.of("nosync", true)))).isEqualTo("its nosync tag is set");
    assertThat(outside(new One(C).tags(Map.of("sync_priority", 0))))
        .isEqualTo("its sync_priority tag is 0");
    assertThat(outside(new One(C).broken())).isEqualTo("it is not streaming (no replication)");
    assertThat(outside(new One(C).stopped())).isEqualTo("it is not streaming (stopped)");
    assertThat(outside(new One(C)))
        .isEqualTo("it is streaming, and the leader is adding it to the synchronous set");
    assertThat(synchronous(healthy().set(base).silent(C), QUORUM, C))
        .isEqualTo(Verdict.no("its agent is unreachable"));
    assertThat(synchronous(healthy().set(base), PRIORITY, C).because())
        .isEqualTo("synchronous_node_count is 1, and the synchronous set is {a, b}");
    assertThat(
            synchronous(
                    healthy().set(base).hears(new One(C).end(500)),
                    policy(SyncMode.QUORUM, false, OptionalLong.of(499)),
                    C)
                .because())
        .isEqualTo(
            "it is 500 bytes behind the most advanced standby; maximum_lag_on_syncnode is 499");
    var long_ = new NodeId("n".repeat(47));
    assertThat(synchronous(healthy().set(base).hears(new One(long_)), QUORUM, long_).because())
        .isEqualTo(
            "its name cannot be used in synchronous_standby_names: the limit is 46 printable ASCII"
                + " characters");
  }

  @Test
  void aReinitializedMemberIsNotTheOneThatTheSetNames() {
    var members = healthy().set(Optional.of(set(2, A, B))).hears(new One(B).incarnation(2));
    assertThat(synchronous(members, QUORUM, B))
        .isEqualTo(
            Verdict.no(
                "its data directory was replaced, and the synchronous set still refers to the old"
                    + " one"));
  }

  @Test
  void aRefusalOfTheSettingIsNotShownAsProgress() {
    var leader = new One(A).primary();
    leader.conditions =
        Optional.of(
            List.of(
                ConditionCode.TASK_FAILING
                    .of("the version is too old")
                    .withSubject(ConditionCode.subjectOfTask(StandbyNames.TASK))));

    for (var set : List.of(Optional.of(set(1, A)), Optional.<SyncSet>empty())) {
      var members = healthy().set(set).hears(leader);
      members.self = leader;
      assertThat(synchronous(members, QUORUM, C))
          .isEqualTo(Verdict.no("on the leader, the version is too old"));
    }
  }

  @Test
  void aStandbyThatTheLeaderCannotAddIsNotShownAsBeingAdded() {
    var leader = new One(A).primary();
    leader.conditions =
        Optional.of(
            List.of(
                ConditionCode.FOREIGN_STANDBY
                    .of("does not use c")
                    .withSubject(IncarnationName.format(new Incarnation(C, 1)))));
    var members = healthy().set(Optional.of(set(1, A))).hears(leader);
    members.self = leader;
    assertThat(synchronous(members, QUORUM, C).because()).isEqualTo("the leader does not use c");
    assertThat(synchronous(members, QUORUM, B).because()).contains("the leader is adding it");

    assertThat(synchronous(members.leader(Optional.empty()), QUORUM, B).because())
        .isEqualTo("the synchronous set cannot change without a running primary");
  }

  private static String outside(One c) {
    var verdict = synchronous(healthy().set(Optional.of(set(2, A, B))).hears(c), QUORUM, C);
    assertThat(verdict.holds()).isFalse();
    return verdict.because();
  }

  @Test
  void everyMemberIsExplainedInOrderWhetherReachableOrNot() {
    var explanation =
        Explanation.of(
            healthy().silent(C).view(), new Limits(0, SyncPolicy.ASYNCHRONOUS), Duration.ZERO);
    assertThat(explanation.members()).extracting(Explanation.Member::node).containsExactly(A, B, C);
    assertThat(explanation.term()).isEqualTo(7);
    assertThat(explanation.leader()).contains(A);
  }
}
