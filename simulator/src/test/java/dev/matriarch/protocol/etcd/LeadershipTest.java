package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.empty;
import static dev.matriarch.protocol.etcd.EtcdBench.has;
import static dev.matriarch.protocol.etcd.EtcdBench.primary;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Acquiring, keeping and losing the leader key in etcd. */
class LeadershipTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final EtcdBench bench = new EtcdBench();

  /** A leads, and the others follow. */
  private EtcdBench.Node settled() {
    var a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.promotes();
    a.asks(new RecordChange.Identify(CLUSTER));
    bench.starts("b", standby(1, 100));
    bench.starts("c", standby(1, 90));
    bench.passes(SECOND);
    return a;
  }

  private EtcdBench.Node node(String name) {
    return Objects.requireNonNull(bench.nodes.get(new NodeId(name)));
  }

  private ClusterRecord record(EtcdBench.Node node) {
    return node.machine.view(node.state, bench.now).known().orElseThrow();
  }

  /** The node's host fails. */
  private void dies(EtcdBench.Node node) {
    bench.nodes.remove(node.id);
  }

  @Test
  void aNewClusterIsLedByTheMemberWithData() {
    var b = bench.starts("b", empty());
    var a = bench.starts("a", standby(1, 100));
    bench.passes(TTL.minus(SECOND));
    assertThat(a.leads()).as("a member with more WAL may still register").isFalse();
    bench.passes(SECOND.multipliedBy(3));

    assertThat(a.leads()).isTrue();
    assertThat(b.machine.view(b.state, bench.now)).isInstanceOf(LeaseView.Theirs.class);
  }

  @Test
  void anEmptyClusterBeginsOnTheFirstTimeline() {
    var a = bench.starts("a", empty());

    bench.untilLeads(a);

    assertThat(record(a).timeline()).isEqualTo(1);
    assertThat(record(a).systemIdentifier()).isEmpty();
    a.reports(primary(1, 100));
    a.asks(new RecordChange.Identify(CLUSTER));
    assertThat(bench.store.keys().initialize().value()).contains(CLUSTER);
    assertThat(bench.store.keys().config().value()).contains(Map.of("n", 0));
  }

  @Test
  void theLeaderKeepsItsLeaseWhileEtcdIsFull() {
    var a = settled();
    var term = record(a).term();
    bench.full = true;

    bench.passes(EtcdBench.TTL.multipliedBy(4));

    assertThat(a.leads()).isTrue();
    assertThat(record(a).term()).isEqualTo(term);
    assertThat(node("b").machine.couldLead(node("b").state, bench.now)).isFalse();
  }

  @Test
  void aReadConfirmsNoRenewalByAFormerRaftLeader() {
    var a = settled();
    var until = a.until();
    var renewed = bench.store.keepAlive(a.state.lease().orElseThrow().id(), bench.now);
    bench.full = true;
    bench.store.elected(bench.now);

    a.takes(new EtcdInput.Renewed(bench.now, bench.now.plus(SECOND), renewed));

    assertThat(a.until()).isEqualTo(until);
  }

  @Test
  void membersWaitForALeaseThatWasRenewedWhileEtcdWasFull() {
    var a = settled();
    bench.full = true;
    bench.starts("b", standby(1, 100));
    bench.passes(EtcdBench.TTL.multipliedBy(2));
    var until = a.until();
    dies(a);
    bench.store.revoke(a.state.lease().orElseThrow().id());
    bench.full = false;

    bench.untilLeads(node("b"));

    assertThat(bench.now).isGreaterThan(until);
  }

  @Test
  void theBestCandidateLeadsOnceTheLeaseHasExpired() {
    var a = settled();
    dies(a);

    var took = bench.untilLeads(node("b"));

    assertThat(took).isBetween(TTL.minus(SECOND), TTL.plus(SECOND));
    assertThat(record(node("b")).timeline()).isEqualTo(3);
    assertThat(node("c").leads()).isFalse();
  }

  @Test
  void aLeadersLeaseEndsLocallyBeforeItExpiresInEtcd() {
    var a = settled();
    a.cutOff = true;

    bench.passes(TTL.minus(SECOND));
    assertThat(a.leads()).isTrue();
    bench.passes(SECOND);
    assertThat(a.leads()).isFalse();
    assertThat(bench.nodes.values()).noneMatch(EtcdBench.Node::leads);
    a.reports(standby(2, 120));
    bench.untilLeads(node("b"));
  }

  /** A stale read may just have been in flight during the write. */
  @Test
  void aReadOlderThanTheLastWriteCountsOnlyIfTheNextReadConfirmsIt() {
    var a = settled();
    var old = bench.store.keys();
    var written = new EtcdWrite.Outcome.Done(old.revision() + 1, old.raftTerm());
    var wrote =
        a.machine
            .step(a.state, new EtcdInput.Written(bench.now, EtcdCall.FAILSAFE_KEY, written))
            .state();
    var change = new RecordChange.Configure(Map.of("n", 7), TTL.toMillis());
    var wish = new EtcdInput.Propose(bench.now, 77, change);

    var once = a.machine.step(wrote, new EtcdInput.KeysRead(bench.now, old)).state();
    assertThat(a.machine.step(once, wish).effects()).noneMatch(EtcdEffect.Write.class::isInstance);

    // etcd was restored from a backup.
    var twice = a.machine.step(once, new EtcdInput.KeysRead(bench.now, old)).state();
    assertThat(twice.revision()).isEqualTo(old.revision());
    assertThat(a.machine.step(twice, wish).effects()).anyMatch(EtcdEffect.Write.class::isInstance);
  }

  @Test
  void theSuccessorRecordsWhyTheLeaderSteppedDown() {
    var a = settled();
    var c = node("c");
    a.reports(standby(2, 120));
    a.takes(
        new EtcdInput.GiveUp(
            bench.now, Optional.of(c.id), a.local.position(), Optional.of(Departure.REQUESTED)));

    bench.untilLeads(c);

    var record = c.machine.view(c.state, bench.now).known().orElseThrow();
    assertThat(record.history().getLast().reason())
        .isEqualTo("the leader handed over: an operator asked for it");
    assertThat(bench.store.keys().status().value().orElseThrow().reason()).isEmpty();
  }

  @Test
  void aStateConcernsLeavingFromTheInvitationUntilItIsDeleted() {
    var a = settled();
    var idle = a.state;
    var invitation = new LeavingKey(Map.of(a.id, new Endpoint("a", 7400)));
    bench.store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.Leave(invitation))));
    bench.passes(SECOND);

    assertThat(EtcdMachine.concernsLeaving(idle, idle, false)).isFalse();
    assertThat(EtcdMachine.concernsLeaving(idle, idle, true)).isTrue();
    assertThat(EtcdMachine.concernsLeaving(idle, a.state, false)).isTrue();
    assertThat(EtcdMachine.concernsLeaving(a.state, idle, false)).isTrue();
  }

  @Test
  void aSuccessorNeedNotWait() {
    var a = settled();
    a.reports(standby(2, 120));
    a.takes(
        new EtcdInput.GiveUp(
            bench.now, Optional.of(new NodeId("c")), a.local.position(), Optional.empty()));

    var took = bench.untilLeads(node("c"));

    assertThat(took).isLessThan(SECOND);
    bench.passes(SECOND);
    assertThat(bench.store.keys().failover().value()).isEmpty();
    assertThat(node("b").leads() || a.leads()).isFalse();
  }

  @Test
  void aLeaderThatSteppedDownLeadsAgainIfNoOtherMemberCan() {
    var a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.takes(
        new EtcdInput.GiveUp(bench.now, Optional.empty(), a.local.position(), Optional.empty()));
    bench.passes(SECOND);
    assertThat(a.leads()).isFalse();

    assertThat(bench.untilLeads(a)).isLessThan(SECOND.multipliedBy(4));
  }

  /** This includes an agent that first read the keys after the leader had stepped down. */
  @Test
  void aRestartedAgentDoesNotWaitForALeaderThatSteppedDown() {
    var a = settled();
    dies(node("b"));
    dies(node("c"));
    a.takes(
        new EtcdInput.GiveUp(bench.now, Optional.empty(), a.local.position(), Optional.empty()));
    dies(a);

    assertThat(bench.untilLeads(bench.starts("b", standby(2, 100)))).isLessThan(SECOND);
  }

  @Test
  void aRestartedAgentWaitsForTheLeaseOfALeaderThatItNeverSaw() {
    var a = settled();
    a.cutOff = true;
    bench.store.revoke(a.state.lease().orElseThrow().id());
    dies(node("b"));

    var b = bench.starts("b", standby(2, 100));
    bench.passes(SECOND);
    assertThat(b.leads()).isFalse();
    dies(a);
    assertThat(bench.untilLeads(b)).isGreaterThan(TTL.minus(SECOND.multipliedBy(2)));
  }

  @Test
  void aPrimaryKeepsItsTimelineWhenItsAgentRestarts() {
    var a = settled();
    var timeline = record(a).timeline();
    var again = bench.starts("a", a.local);

    assertThat(bench.untilLeads(again)).isLessThan(SECOND);
    assertThat(record(again).timeline()).isEqualTo(timeline);
    assertThat(bench.store.keys().leader().map(LeaderKey::lease))
        .isEqualTo(again.state.lease().map(it -> it.id()));
  }

  @Test
  void aLeaderThatReturnsWithAnOldBackupDoesNotResumeItsLeadership() {
    var a = settled();
    var timeline = record(a).timeline();
    a.reports(EtcdBench.primary(timeline, 5000));
    node("b").reports(standby(timeline, 5000));
    bench.passes(TTL.multipliedBy(3));

    var restored = bench.starts("a", standby(timeline, 200));
    bench.passes(SECOND);

    assertThat(restored.state.because()).contains("exceeds maximum_lag_on_failover");
    bench.untilLeads(node("b"));
    assertThat(restored.leads()).isFalse();
  }

  @Test
  void aPrimaryRetakesALeaderKeyThatEtcdHasLost() {
    var a = settled();
    var timeline = record(a).timeline();
    bench.store.revoke(a.state.lease().orElseThrow().id());

    for (var i = 0; i < 80; i++) {
      bench.passes(Duration.ofMillis(100));
      assertThat(a.leads()).isTrue();
    }
    assertThat(record(a).timeline()).isEqualTo(timeline);
  }

  @Test
  void aLeaseCountsFromWhenItsRenewalWasSent() {
    var a = settled();
    a.slowness = Duration.ofMillis(600);
    bench.passes(SECOND.multipliedBy(3));

    assertThat(a.until()).isBetween(bench.now, bench.now.plus(TTL).minusMillis(600));
  }

  /** Patroni's members take the key as soon as its lease is over. */
  @Test
  void leadershipNeverOutlastsTheLeaseOfTheLeaderKey() {
    var a = settled();
    for (var ttl : List.of(TTL.multipliedBy(4), SECOND.multipliedBy(3), TTL)) {
      a.adopts(ttl);
      for (var i = 0; i < 250; i++) {
        bench.passes(Duration.ofMillis(100));
        var key = bench.store.keys().leader().orElseThrow();
        assertThat(a.until()).isBetween(bench.now, bench.store.ends().get(key.lease()));
      }
      assertThat(bench.store.keys().status().value().orElseThrow().lease()).contains(ttl);
    }
  }

  /** The guardian stops the primary half a second before the lease ends. */
  @Test
  void aMuchShorterTtlDoesNotStopThePrimary() {
    var a = settled();
    var longer = Duration.ofMinutes(2);
    a.adopts(longer);
    bench.passes(TTL);
    a.adopts(SECOND.multipliedBy(2));

    for (var end = bench.now.plus(longer).plus(TTL); bench.now.compareTo(end) < 0; ) {
      bench.passes(Duration.ofMillis(100));
      var key = bench.store.keys().leader().orElseThrow();
      assertThat(a.until())
          .isGreaterThan(bench.now.plusMillis(500))
          .isLessThan(bench.store.ends().get(key.lease()));
    }
    assertThat(a.until()).isLessThan(bench.now.plus(TTL));
  }

  /**
   * An agent starts with the {@code ttl} of its file, but a primary needs a lease with the one in
   * etcd.
   */
  @Test
  void aLeaseOfAnOldLengthIsReplacedAtOnce() {
    var a = settled();
    var longer = TTL.multipliedBy(6);
    a.adopts(longer);

    a.takes(new EtcdInput.Granted(bench.now, TTL, bench.store.grant(TTL, bench.now)));

    assertThat(a.state.lease().orElseThrow().asked()).isEqualTo(longer);
  }

  /**
   * The agent reads the {@code ttl} in etcd only after it has got a lease with that of its file.
   */
  @Test
  void aMemberThatWinsWithALongerLeaseLeadsAtOnceAndShortensItAfterward() {
    var a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.asks(new RecordChange.Identify(CLUSTER));
    a.takes(new EtcdInput.GiveUp(bench.now, Optional.empty(), Optional.empty(), Optional.empty()));
    var again = bench.starts("a", EtcdBench.empty());
    var longer = SECOND.multipliedBy(30);
    again.adopts(longer);
    bench.passes(SECOND.dividedBy(2));
    again.takes(new EtcdInput.Granted(bench.now, longer, bench.store.grant(longer, bench.now)));
    again.adopts(SECOND.multipliedBy(20));

    again.reports(standby(1, 100));

    assertThat(bench.untilLeads(again)).isLessThan(SECOND.multipliedBy(2));
    again.promotes();
    for (var second = 0; second < 40; second++) {
      bench.passes(SECOND);
      assertThat(again.leads()).isTrue();
    }
    assertThat(again.until()).isLessThan(bench.now.plus(SECOND.multipliedBy(20)));
  }

  @Test
  void aRenewalThatNoWriteConfirmsCountsForNothing() {
    var a = settled();
    a.deafTo = has(EtcdChange.PutStatus.class);

    bench.passes(TTL);

    assertThat(a.leads()).isFalse();
  }

  @Test
  void aLeaderIgnoresAGrantedLeaseLongerThanTheOthersWaitFor() {
    bench.shortestGranted = TTL.multipliedBy(3);
    var a = settled();
    assertThat(bench.store.keys().status().value().orElseThrow().lease()).contains(TTL);
    a.cutOff = true;

    bench.passes(TTL);

    assertThat(a.leads()).isFalse();
  }

  @Test
  void aLostResponseToTakingTheLeaderKeyDelaysTheWinnerOnlyBriefly() {
    dies(settled());
    var b = node("b");
    b.deafTo = has(EtcdChange.PutLeader.class);
    while (!bench.store.keys().leader().map(LeaderKey::name).equals(Optional.of("b"))) {
      bench.passes(Duration.ofMillis(100));
    }
    assertThat(b.leads()).isFalse();
    b.deafTo = _ -> false;

    assertThat(bench.untilLeads(b)).isLessThan(SECOND);
  }

  /** The reply is delayed, and another member holds the key by then. */
  @Test
  void aWinnerThatLostTheLeaderKeyBeforeTheResponseFollows() {
    dies(settled());
    var b = node("b");
    b.deafTo =
        write -> {
          if (has(EtcdChange.PutLeader.class).test(write)) {
            bench.store.revoke(b.state.lease().orElseThrow().id());
            var putLeader = new EtcdChange.PutLeader("c", bench.store.grant(TTL, bench.now).id());
            var _ = bench.store.write(new EtcdWrite(List.of(), List.of(putLeader)));
            b.takes(new EtcdInput.KeysRead(bench.now, bench.store.keys()));
          }
          return false;
        };

    bench.passes(TTL.plus(SECOND));

    assertThat(b.written).anyMatch(has(EtcdChange.PutLeader.class));
    assertThat(b.machine.view(b.state, bench.now))
        .isInstanceOfSatisfying(
            LeaseView.Theirs.class, it -> assertThat(it.leader()).isEqualTo(new NodeId("c")));
  }

  @Test
  void delayedWritesOfAFormerLeaderAreRefused() {
    var a = settled();
    a.late = _ -> true;
    a.takes(new EtcdInput.GiveUp(bench.now, Optional.empty(), Optional.empty(), Optional.empty()));
    bench.passes(SECOND);
    dies(a);
    bench.untilLeads(node("b"));

    assertThat(a.arrives())
        .isNotEmpty()
        .allSatisfy(it -> assertThat(it).isInstanceOf(EtcdWrite.Outcome.Refused.class));
  }

  @Test
  void aReleaseWhoseResponseIsLostStillLetsAnotherMemberLeadAtOnce() {
    var a = settled();
    a.deafTo = has(EtcdChange.Delete.class);
    a.reports(standby(2, 100));
    a.takes(
        new EtcdInput.GiveUp(bench.now, Optional.empty(), a.local.position(), Optional.empty()));
    a.deafTo = _ -> false;

    assertThat(bench.untilLeads(node("b"))).isLessThan(SECOND);
    assertThat(a.leads()).isFalse();
  }

  @Test
  void aFollowerThatCannotReachEtcdKeepsItsLeader() {
    settled();
    var b = node("b");
    b.cutOff = true;

    bench.passes(TTL.multipliedBy(4));

    assertThat(b.machine.view(b.state, bench.now)).isInstanceOf(LeaseView.Theirs.class);
  }

  @Test
  void noMemberCampaignsInAPauseUnlessAnOperatorForcesIt() {
    var a = settled();
    a.asks(new RecordChange.Configure(Map.of("pause", true), TTL.toMillis()));
    bench.passes(SECOND);
    dies(a);
    bench.passes(TTL.multipliedBy(4));
    assertThat(node("b").leads() || node("c").leads()).isFalse();

    node("c").takes(new EtcdInput.Force(bench.now, false));

    assertThat(bench.untilLeads(node("c"))).isLessThan(SECOND);
  }

  @Test
  void aForcedFailoverCreatesNoSecondPrimary() {
    var a = settled();
    bench.store.revoke(a.state.lease().orElseThrow().id());
    a.cutOff = true;
    bench.passes(Duration.ofMillis(200));
    node("b").takes(new EtcdInput.Force(bench.now, true));

    bench.passes(TTL.multipliedBy(2));

    assertThat(node("b").leads()).isFalse();
    a.reports(standby(2, 100));
    bench.untilLeads(node("b"));
  }

  @Test
  void aLeaderThatResignsLetsItsLeaseExpire() {
    var a = settled();
    a.takes(new EtcdInput.Resign(bench.now));
    assertThat(a.leads()).isFalse();
    a.reports(standby(2, 100));

    assertThat(bench.untilLeads(node("b"))).isGreaterThan(TTL.minus(SECOND));
  }

  @Test
  void theLeaderReadsASwitchoverRequestAndDeletesItOnceItIsOver() {
    var a = settled();
    var wish =
        new FailoverKey(
            Optional.of(new NodeId("a")), Optional.of(new NodeId("b")), Optional.empty());
    operatorWants(wish);

    var seen = a.machine.failoverRequest(a.state, bench.now).orElseThrow();
    assertThat(seen.value()).contains(wish);
    assertThat(node("b").machine.failoverRequest(node("b").state, bench.now)).isEmpty();

    a.takes(new EtcdInput.FailoverRequestEnded(bench.now, seen.modified()));
    assertThat(a.machine.failoverRequest(a.state, bench.now)).isEmpty();
    assertThat(bench.store.keys().failover().modified()).isZero();
  }

  @Test
  void aFailoverRequestForTheCurrentLeaderIsDeleted() {
    var a = settled();
    operatorWants(
        new FailoverKey(Optional.empty(), Optional.of(new NodeId("a")), Optional.empty()));

    assertThat(a.machine.failoverRequest(a.state, bench.now)).isEmpty();
    assertThat(bench.store.keys().failover().modified()).isZero();
  }

  private void operatorWants(FailoverKey wish) {
    var _ = bench.store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.PutFailover(wish))));
    bench.passes(Duration.ofMillis(100));
  }

  @Test
  void theStatusKeyNamesTheSiteOfTheLastLeader() {
    var a = bench.starts("a", standby(1, 100));
    var tags = new Tags(Map.of(), Optional.of("dc1"));
    a.takes(new EtcdInput.Announce(bench.now, StatusBuilder.standby(a.id, 100).tags(tags).build()));
    bench.untilLeads(a);

    a.takes(new EtcdInput.GiveUp(bench.now, Optional.empty(), Optional.empty(), Optional.empty()));

    assertThat(bench.store.keys().leader()).isEmpty();
    assertThat(bench.store.keys().status().value().orElseThrow().site()).contains("dc1");
  }
}
