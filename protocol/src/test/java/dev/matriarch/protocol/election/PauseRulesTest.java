package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.TTL_MS;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.primary;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.standby;
import static dev.matriarch.protocol.election.Bench.store;
import static dev.matriarch.protocol.election.Bench.stored;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Version;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PauseRulesTest {
  private static final Map<String, Object> PAUSED = Map.of("pause", true);

  /** Node a in a paused cluster, after a minute without a heartbeat from {@code leader}. */
  private static Bench paused(NodeId leader) {
    var record = record(5, leader, 3).withConfig(PAUSED, TTL_MS);
    var bench = new Bench(stored(value(ballot(5, leader), 1, record)));
    bench.now = bench.now.plusSeconds(60);
    return bench.reports(standby(100));
  }

  @Test
  void aLostLeaderCausesNoElectionUnlessAnOperatorForcesOne() {
    var node = paused(B);
    for (var i = 0; i < 100; i++) {
      node.ticksAfter(100);
      assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    }
    node.takes(new ElectionInput.Force(node.now, "an operator", false));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(node.sent(B, ElectionMessage.Prepare.class)).allMatch(it -> it.ordered());
  }

  @Test
  void aVoterPromisesOnlyToTheRunningPrimaryOrAForcedCandidate() {
    assertThat(promises(paused(B), C, Optional.empty(), false)).isFalse();
    assertThat(promises(paused(B), C, Optional.of(3), false)).isFalse();
    assertThat(promises(paused(B), C, Optional.empty(), true)).isTrue();
    assertThat(promises(paused(B), B, Optional.of(3), false)).isTrue();
    assertThat(promises(paused(B), B, Optional.empty(), false)).isFalse();
  }

  private static boolean promises(
      Bench node, NodeId to, Optional<Integer> primaryOn, boolean ordered) {
    node.hears(new ElectionMessage.Prepare(ballot(9, to), primaryOn, false, ordered));
    return !node.sent(to, ElectionMessage.Promise.class).isEmpty();
  }

  @Test
  void aLeaderResumesOnceItsGuardianHasADeadline() {
    var leader = leadingInAPause();
    var resume = new RecordChange.Configure(Map.of(), TTL_MS);
    leader.takes(new ElectionInput.Propose(leader.now, 7, resume));
    assertThat(leader.sent(B, ElectionMessage.Accept.class)).isEmpty();
    assertThat(leader.orders().guardFor()).contains(7L);
    leader.reports(guarded(primary(3), 6)).ticksAfter(10);
    assertThat(leader.sent(B, ElectionMessage.Accept.class)).isEmpty();
    leader.reports(guarded(primary(3), 7)).ticksAfter(10);
    assertThat(leader.sent(B, ElectionMessage.Accept.class)).hasSize(1);
    assertThat(leader.orders().guardFor()).contains(7L);
  }

  @Test
  void aPendingResumeKeepsTheGuardiansDeadlineDuringAReelection() {
    var leader = leadingInAPause();
    var ballot = leader.ballot();
    leader.takes(
        new ElectionInput.Propose(leader.now, 7, new RecordChange.Configure(Map.of(), TTL_MS)));
    leader.reports(guarded(primary(3), 7)).ticksAfter(10);
    leader.hears(new ElectionMessage.Refused(C, ballot, ballot.term() + 1, 0));
    assertThat(leader.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    assertThat(leader.orders().guardFor()).contains(7L);
  }

  private static Bench leadingInAPause() {
    var bench = paused(A).reports(primary(3)).ticksAfter(100);
    bench.hears(promise(B, bench.ballot(), Optional.empty()));
    bench.hears(new ElectionMessage.Accepted(B, store(B), new Version(bench.ballot(), 1)));
    assertThat(bench.leader().chosen().record().isPaused()).isTrue();
    return bench;
  }

  private static LocalPostgres guarded(LocalPostgres it, long change) {
    return new LocalPostgres(
        it.promotable(),
        it.hasData(),
        it.primaryOn(),
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        it.replication(),
        Optional.of(change),
        false,
        Generation.NONE,
        false,
        0,
        0,
        false);
  }

  @Test
  void withoutALeaderAResumeNeedsThePromiseOfTheLastLeader() {
    var node = paused(B);
    var resume = new RecordChange.Configure(Map.of(), TTL_MS);
    node.takes(new ElectionInput.Propose(node.now, 7, resume));
    var ballot = node.ballot();
    node.hears(promise(C, ballot, Optional.empty()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    node.ticksAfter(2_000);
    assertThat(node.decided().getFirst().verdict().toString()).contains("b was the last leader");

    node.takes(new ElectionInput.Propose(node.now, 8, resume));
    ballot = node.ballot();
    node.hears(promise(C, ballot, Optional.empty()));
    node.hears(promise(B, ballot, Optional.empty()));
    node.hears(new ElectionMessage.Accepted(B, store(B), new Version(ballot, 1)));
    assertThat(node.decided().getFirst().verdict())
        .isInstanceOf(ElectionEffect.Verdict.Chosen.class);
  }

  @Test
  void withoutALeaderAChangeThatKeepsThePauseIsRefused() {
    var node = paused(B);
    var change = new RecordChange.Configure(Map.of("pause", "on", "ttl", 20), 20_000);
    node.takes(new ElectionInput.Propose(node.now, 7, change));
    assertThat(node.decided().getFirst().verdict().toString()).contains("Resume it first");
  }
}
