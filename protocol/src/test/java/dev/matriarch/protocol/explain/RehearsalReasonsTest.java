package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static dev.matriarch.protocol.explain.Members.healthy;
import static dev.matriarch.protocol.explain.Members.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A failover is predicted to succeed only if a rehearsal has succeeded. */
class RehearsalReasonsTest {
  private static final Limits LIMITS = new Limits(1 << 20, SyncPolicy.ASYNCHRONOUS);
  private static final String NOBODY = "If a failed now, a failover might not succeed: ";

  private static One noFence(NodeId node) {
    return new One(node)
        .rehearsal(Optional.of(new Rehearsal(true, Optional.of("no login"), Optional.empty())));
  }

  private static One noPromotion(NodeId node) {
    return new One(node)
        .rehearsal(Optional.of(new Rehearsal(true, Optional.empty(), Optional.of("denied"))));
  }

  private static One pending(NodeId node) {
    return new One(node).rehearsal(Optional.of(Rehearsal.PENDING));
  }

  private static Members quorum() {
    return healthy().set(Optional.of(set(2, A, B, C)));
  }

  private static LeaderLoss loss(Members members) {
    return LeaderLoss.of(members.view(), LIMITS, NOW).orElseThrow();
  }

  private static Verdict candidateB(Members members) {
    return Explanation.of(members.view(), LIMITS, NOW).members().get(1).candidate();
  }

  @Test
  void aStandbyThatCannotBePromotedOrHasNotRehearsedIsNoSuccessor() {
    assertThat(loss(healthy().hears(noPromotion(B))).successor()).contains(C);
    assertThat(loss(healthy().hears(noPromotion(B)).hears(pending(C))).text())
        .isEqualTo(
            NOBODY
                + "b: it cannot be promoted: denied; c: it has not rehearsed a failover recently");
  }

  @Test
  void duringTheBootstrapNoTakeoverIsPromised() {
    var members = healthy().hears(pending(B).empty()).hears(pending(C).empty());
    members.founded = false;
    assertThat(loss(members).successor()).isEmpty();
  }

  @Test
  void theFencesThatTheElectionNeedsOnOtherMembersMustPass() {
    var members = quorum().hears(noFence(C));
    var cause = "too few standbys can be fenced: c cannot be fenced: no login";
    assertThat(loss(members).text()).isEqualTo(NOBODY + cause);
    assertThat(candidateB(members)).isEqualTo(Verdict.no(cause));
    assertThat(loss(quorum().hears(pending(C))).text())
        .endsWith("too few standbys can be fenced: c has not rehearsed a failover recently");
    assertThat(loss(quorum().hears(noPromotion(C))).successor()).contains(B);
  }

  @Test
  void aVoterOutsideTheSynchronousSetIsFencedOnlyIfItsServerRuns() {
    var members = healthy().set(Optional.of(set(2, A, B)));
    assertThat(loss(members.hears(noFence(C))).successor()).isEmpty();
    assertThat(loss(members.hears(pending(C).empty())).successor()).contains(B);
    assertThat(loss(members.hears(new One(C).witness())).text()).contains("b would be promoted");
  }

  @Test
  void withEtcdOnlyTheFencesOfTheSynchronousSetAreNeeded() {
    var members = quorum().hears(noFence(C));
    members.voters = new VoterSet(new TreeMap<>());
    assertThat(loss(members).text()).endsWith("c cannot be fenced: no login");
    assertThat(loss(members.set(Optional.of(set(2, A, B)))).successor()).contains(B);
  }

  @Test
  void inAsynchronousModeAFailedFenceConcernsOnlyItsMemberAndCausesNoOutage() {
    var members = healthy().hears(noFence(B));
    assertThat(loss(members).successor()).contains(C);
    assertThat(candidateB(healthy().hears(noFence(B)).leader(Optional.empty())).holds()).isTrue();
    assertThat(ClusterConditions.of(members.view(), LIMITS, NOW))
        .extracting(Condition::text)
        .containsExactly("b cannot be fenced: no login");
  }

  @Test
  void aTakeoverThatReliesOnPatroniIsExpectedAndNotPromised() {
    var older = new One(C).rehearsal(Optional.empty());
    assertThat(loss(quorum().hears(older)))
        .isEqualTo(
            new LeaderLoss(
                A,
                Optional.of(B),
                0,
                "If a failed now, b would probably be promoted, and no acknowledged commit would be"
                    + " lost (not verified: no failover rehearsal is reported by c)"));
    assertThat(loss(healthy().hears(older)).text()).contains("b would be promoted");
    assertThat(loss(healthy().hears(older).hears(noPromotion(B))).text())
        .contains("c would probably be promoted");
  }

  @Test
  void duringAnOutageAFailedFenceIsTheCauseAndAMissingRehearsalIsNot() {
    var members = quorum().silent(A).leader(Optional.empty()).hears(pending(B));
    assertThat(Outage.reason(members.view(), LIMITS, NOW)).startsWith("b or c can be elected");
    members.hears(noFence(C));
    var cause = "too few standbys can be fenced: c cannot be fenced: no login";
    assertThat(Outage.reason(members.view(), LIMITS, NOW)).startsWith(cause);
    assertThat(candidateB(members)).isEqualTo(Verdict.no(cause));
  }

  @Test
  void aFailureAndItsEndAreEvents() {
    var broken = healthy().hears(noFence(B)).view();
    assertThat(ClusterEvents.between(healthy().view(), broken))
        .containsExactly("b cannot be fenced: no login");
    assertThat(ClusterEvents.between(broken, broken)).isEmpty();
    assertThat(ClusterEvents.between(broken, healthy().view()))
        .containsExactly("b passes the failover rehearsal again");
  }
}
