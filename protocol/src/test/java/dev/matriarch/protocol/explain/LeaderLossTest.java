package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static dev.matriarch.protocol.explain.Members.healthy;
import static dev.matriarch.protocol.explain.Members.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The description of what losing the leader would cost, in each replication mode. */
class LeaderLossTest {
  private static final Limits LIMITS = new Limits(1 << 20, SyncPolicy.ASYNCHRONOUS);

  private static LeaderLoss loss(Members members) {
    return LeaderLoss.of(members.view(), LIMITS, NOW).orElseThrow();
  }

  private static String text(Members members) {
    return loss(members).text();
  }

  @Test
  void noSuccessorIsPromisedWhileEtcdFails() {
    var members = healthy();
    members.store =
        Optional.of(
            new EtcdReport(Optional.of("etcd is full"), Optional.empty(), EtcdSpace.UNKNOWN));

    assertThat(loss(members).successor()).isEmpty();
    assertThat(text(members)).contains("a failover might not succeed: etcd");
  }

  @Test
  void inAsynchronousModeTheOneWithTheMostLeadsAndTheRestIsLost() {
    assertThat(text(healthy()))
        .isEqualTo(
            "If a failed now, b would be promoted, and the most recent commits could be lost");
    var behind = healthy().hears(new One(A).primary().end(9_000_000));
    behind.hears(new One(B).end(8_000_000)).hears(new One(C).end(8_999_000));
    assertThat(loss(behind))
        .isEqualTo(
            new LeaderLoss(
                A,
                Optional.of(C),
                1000,
                "If a failed now, c would be promoted, and the last 1 kB of WAL would be lost"));
    assertThat(text(behind.hears(new One(C).tags(Map.of("nofailover", true)))))
        .isEqualTo(
            "If a failed now, b would be promoted, and the last 977 kB of WAL would be lost");
  }

  @Test
  void aReplayBacklogChangesTheSuccessorAndIsNamed() {
    var slow = new One(B).end(200 << 20);
    slow.toReplay = 105 << 20;
    var fast = new One(C).end((200 << 20) - 8);
    var members = healthy().hears(new One(A).primary().end(200 << 20)).hears(slow).hears(fast);

    assertThat(text(members))
        .as("asynchronous mode keeps the most WAL")
        .contains("b would be promoted after replaying 105 MB of WAL, and");
    assertThat(text(members.set(Optional.of(set(2, A, B, C)))))
        .contains("c would be promoted, and")
        .endsWith("; commits could then wait for b, which has 105 MB of WAL to replay");
  }

  @Test
  void nothingIsPromisedForCommitsThatWaitForNoStandby() {
    var leader = new One(A).primary();
    leader.conditions =
        Optional.of(List.of(ConditionCode.COMMITS_UNPROTECTED.of("has synchronous_commit = off")));

    assertThat(text(healthy().set(Optional.of(set(2, A, B))).hears(leader)))
        .endsWith("and recent commits with a lowered synchronous_commit could be lost");
  }

  @Test
  void nothingIsPromisedForCanceledCommitsOnALeaderWithoutTheCommitGuard() {
    var leader = new One(A).primary();
    var condition = ConditionCode.COMMIT_GUARD_MISSING.of("has none").with(Severity.NOTE);
    leader.conditions = Optional.of(List.of(condition));

    assertThat(text(healthy().set(Optional.of(set(2, A, B))).hears(leader)))
        .endsWith("and commits that a client has canceled could be lost");
  }

  @Test
  void noFailoverIsPromisedWhileNoStandbyHasTheConfirmedCommits() {
    var none = Optional.<String>empty();
    var ability =
        new Ability(
            Set.of(),
            none,
            true,
            none,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            none,
            Optional.of(new Position(3, new Lsn(0x300))));
    var members = healthy().set(Optional.of(set(2, A, B, C)));
    members.hears(new One(A).primary().ability(Optional.of(ability)));
    members.hears(new One(B).end(0x100)).hears(new One(C).end(0x200));

    assertThat(text(members))
        .isEqualTo(
            "If a failed now, no failover would be possible: commits were confirmed up to 0/300 on"
                + " timeline 3, and no standby is known to have them");
    assertThat(loss(members.hears(new One(C).end(0x300))).successor()).contains(C);
  }

  @Test
  void amongEqualsThePriorityDecides() {
    assertThat(loss(healthy().hears(new One(C).tags(Map.of("failover_priority", 2)))).successor())
        .contains(C);
  }

  @Test
  void inSynchronousModeNothingThatWasAcknowledgedIsLost() {
    var quorum = healthy().set(Optional.of(set(2, A, B, C))).hears(new One(B).end(10));
    assertThat(loss(quorum))
        .isEqualTo(
            new LeaderLoss(
                A,
                Optional.of(C),
                0,
                "If a failed now, c would be promoted, and no acknowledged commit would be lost"));
    var chosen = healthy().set(Optional.of(set(2, A, B)));
    assertThat(text(chosen))
        .isEqualTo(
            "If a failed now, b would be promoted, and no acknowledged commit would be lost");
  }

  @Test
  void theReasonIsGivenIfNoFailoverIsPossible() {
    assertThat(text(healthy().set(Optional.of(set(1, A)))))
        .isEqualTo("If a failed now, no failover would be possible: it has no synchronous standby");
    assertThat(text(healthy().silent(C)))
        .isEqualTo(
            "If a failed now, no failover would be possible: no quorum without a (1 of 3 members"
                + " reachable, 2 required)");
    var unable = healthy().hears(new One(B).tags(Map.of("nofailover", true)));
    assertThat(loss(unable.hears(new One(C).witness())))
        .isEqualTo(
            new LeaderLoss(
                A,
                Optional.empty(),
                0,
                "If a failed now, no failover would be possible: b: its nofailover tag is"
                    + " set; c: it is a witness, which votes but does not run PostgreSQL"));
  }

  @Test
  void aPausedClusterWouldNotFailOver() {
    var paused = healthy();
    paused.paused = true;
    assertThat(text(paused))
        .isEqualTo("If a failed now, there would be no automatic failover: the cluster is paused");
  }

  @Test
  void aSingleMemberClusterCouldNotFailOver() {
    var alone = healthy().silent(B).silent(C);
    alone.all = List.of(A);
    alone.voters = Members.votersAmong(alone.all, A);
    assertThat(text(alone))
        .isEqualTo("If a failed now, no failover would be possible: it is the only member");
  }

  @Test
  void withoutALeaderThereIsNothingToLose() {
    assertThat(LeaderLoss.of(healthy().leader(Optional.empty()).view(), LIMITS, NOW)).isEmpty();
  }
}
